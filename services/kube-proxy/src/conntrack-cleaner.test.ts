// Proves that a TCP connection attempt that began before its Service existed is freed, and only by a change that concerns it.
import { forwardsOf } from "@keelson/netrules";
import type { Programs } from "@keelson/ports";
import { silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { ConntrackCleaner } from "./conntrack-cleaner.ts";

const attempt =
  "tcp 6 48 SYN_SENT src=10.0.0.7 dst=10.96.0.9 sport=4000 dport=80 [UNREPLIED] src=10.96.0.9 dst=10.0.0.7 sport=80 dport=4000";

test("an attempt without DNAT is deleted when its address gets endpoints", async () => {
  const verbs: unknown[] = [];
  const programs: Programs = {
    run: (_, [verb]) => {
      verbs.push(verb);
      return Promise.resolve({ code: 0, stdout: attempt, stderr: "" });
    },
  };
  const cleaner = new ConntrackCleaner(programs, silentTelemetry.logger);
  const verbsAfter = async (...addresses: readonly string[]): Promise<unknown[]> => {
    const service = {
      metadata: { namespace: "a", name: "b" },
      spec: { clusterIP: "10.96.0.9", ports: [{ port: 80 }] },
    };
    const slice = {
      metadata: {},
      addressType: "IPv4",
      ports: [{ port: 80 }],
      endpoints: addresses.map((one) => ({ addresses: [one] })),
    };
    cleaner.note(new Map([["a/b", forwardsOf(service, [slice], { name: "node", zone: undefined })]]));
    await cleaner.clean();
    return verbs.splice(0);
  };
  expect(await verbsAfter()).toEqual([]);
  expect(await verbsAfter("10.0.0.1")).toEqual(["-L", "-D"]);
  expect(await verbsAfter("10.0.0.1", "10.0.0.2")).toEqual([]);
});
