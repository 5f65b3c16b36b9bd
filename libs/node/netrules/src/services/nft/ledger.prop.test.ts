// Proves for random histories of Services that nft accepts every transaction, and that the increments add up to the
// full table.
import { createMemoryNft, type MemoryNft } from "@keelson/sim";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Endpoint } from "../endpoints.ts";
import type { Forward } from "../forward.ts";
import { dialects } from "./dialect.ts";
import { ServiceLedger } from "./ledger.ts";
import { readListing } from "./listing.ts";

const options = { clusterCidrs: ["10.0.0.0/8"], masqueradeAll: false, nodePortCidrs: undefined };

/** Few addresses, so that Services share pods. */
const endpoints: fc.Arbitrary<readonly Endpoint[]> = fc
  .uniqueArray(fc.integer({ min: 1, max: 6 }), { maxLength: 5 })
  .map((hosts) => hosts.map((host) => ({ address: `10.0.0.${host}`, port: 8080 })));

const shape = fc.record({
  protocol: fc.constantFrom("TCP" as const, "UDP" as const),
  isOutside: fc.boolean(),
  affinitySeconds: fc.constantFrom(undefined, undefined, 10, 20),
  everywhere: endpoints,
  hereCount: fc.nat({ max: 5 }),
  isInternalLocal: fc.boolean(),
  isExternalLocal: fc.boolean(),
  ranges: fc.constantFrom(undefined, [], ["192.168.0.0/16", "10.1.2.3/32"]),
});

function forwardOf(
  service: number,
  { isOutside, hereCount, ranges, ...rest }: typeof shape extends fc.Arbitrary<infer T> ? T : never,
): Forward {
  const externalIp = `192.0.2.${service}`;
  return {
    ...rest,
    name: `default/service-${service}:http`,
    family: 4,
    port: 80,
    clusterIp: `10.96.0.${service}`,
    externalIps: isOutside ? [externalIp] : [],
    sourceRanges: new Map(isOutside && ranges !== undefined ? [[externalIp, ranges]] : []),
    nodePort: isOutside ? 30_000 + service : undefined,
    here: rest.everywhere.slice(0, hereCount),
    healthCheckPort: undefined,
  };
}

const step = fc.record({
  service: fc.integer({ min: 1, max: 4 }),
  forwards: fc.option(shape),
  /** What is written after it. */
  write: fc.constantFrom("nothing", "changes", "changes", "changes", "whole"),
});

test("changes add up to the whole", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 20 }), async (steps) => {
      const nft = createMemoryNft();
      const ledger = new ServiceLedger(dialects[4], options);
      const last = new Map<string, readonly Forward[]>();
      await write(nft, ledger.whole());
      for (const { service, forwards, write: how } of steps) {
        const wanted = forwards === null ? [] : [forwardOf(service, forwards)];
        last.set(String(service), wanted);
        ledger.replace(String(service), wanted);
        if (how !== "nothing") await write(nft, how === "whole" ? ledger.whole() : ledger.changes());
      }
      await write(nft, ledger.changes());
      const { stdout } = await nft.run("nft", ["-j", "-n", "list", "table", "ip", "keelson-proxy"]);
      expect(ledger.isAsListed(readListing(stdout), false)).toBe(true);

      const rebuilt = new ServiceLedger(dialects[4], options);
      for (const [service, forwards] of last) rebuilt.replace(service, forwards);
      const other = createMemoryNft();
      await write(other, rebuilt.whole());
      expect(contentOf(nft)).toEqual(contentOf(other));
    }),
    { numRuns: 40 },
  );
});

async function write(nft: MemoryNft, input: string): Promise<void> {
  expect(await nft.run("nft", ["-f", "-"], { input })).toMatchObject({ code: 0, stderr: "" });
}

/** Elements of the table; maps and shared chains may have stayed from earlier. */
function contentOf({ tables }: MemoryNft): Readonly<Record<string, Readonly<Record<string, string>>>> {
  const containers = [...(tables.get("ip keelson-proxy")?.containers ?? [])];
  return Object.fromEntries(
    containers
      .filter(([, { elements }]) => elements.size > 0)
      .map(([name, { elements }]) => [name, Object.fromEntries(elements)]),
  );
}
