// Proves for any ufw rules that the printed commands open exactly the ports that a machine needs and the rules leave closed.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { MachineSettings } from "../../settings/machine-settings.ts";
import { checkFirewall } from "./check-firewall.ts";
import type { HostFacts } from "./facts.ts";

const worker = { role: "worker", address: "192.0.2.7", runtime: "hollow", cluster: {} } as MachineSettings;
const needed = [
  [7443, "udp"],
  [10_053, "udp"],
  [10_053, "tcp"],
  [10_250, "tcp"],
] as const;

test("ufw", async () => {
  const rule = fc.record({
    first: fc.oneof(fc.constantFrom(7442, 7443, 7444, 10_249, 10_250), fc.integer({ min: 1, max: 20_000 })),
    length: fc.constantFrom(0, 1, 5_000),
    protocol: fc.constantFrom("/tcp", "/udp", ""),
    action: fc.constantFrom("ALLOW IN", "ALLOW OUT", "ALLOW FWD"),
  });
  const property = fc.property(fc.array(rule, { maxLength: 6 }), (rules) => {
    const lines = rules.map(
      ({ first, length, protocol, action }) =>
        `${first}${length === 0 ? "" : `:${first + length}`}${protocol}  ${action}  Anywhere`,
    );
    const facts = { firewall: { ufw: ["Status: active", ...lines].join("\n") } } as HostFacts;
    const isOpen = (port: number, name: string): boolean =>
      rules.some(
        ({ first, length, protocol, action }) =>
          action === "ALLOW IN" && ["", `/${name}`].includes(protocol) && first <= port && port <= first + length,
      );
    const advised = checkFirewall(facts, worker)
      .flatMap(({ text }) => text.split("\n    ufw allow ").slice(1))
      .flatMap(
        (rule) =>
          rule
            .split("/")[0]
            ?.split(",")
            .map((port) => `${port}/${rule.split("/")[1]}`) ?? [],
      );
    const closed = needed.filter(([port, name]) => !isOpen(port, name)).map(([port, name]) => `${port}/${name}`);
    expect(advised.toSorted()).toEqual(closed.toSorted());
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});
