// Runs the ledger against real processes while something is done to them, and judges it through the history API.
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClock, createNodeHttpClient } from "@keelson/adapters";
import { connect } from "@keelson/client";
import { ApiTransport, createApiClient } from "@keelson/control";
import { Ledger, type LedgerVerdict, readChanges, type WorkloadName } from "@keelson/operator-chaos";
import type { ControlPlane } from "./control-plane.ts";

export type Traffic = { readonly seed: number; readonly workloads: readonly WorkloadName[] };

/** `problems` has the findings, and any disagreement between the members. */
export type TrafficResult = { readonly verdict: LedgerVerdict; readonly problems: readonly string[] };

export const apiservers = [1, 2] as const;

const thinkMs = 150;
const requestTimeoutMs = 60_000;
/** The writers have recovered when this many further writes were accepted. */
const recoveryWrites = 20;
const recoveryMs = 120_000;

/** `disturb` gets a function that waits until writes are accepted again. It must leave every process running. */
export async function underTraffic(
  plane: ControlPlane,
  { seed, workloads }: Traffic,
  disturb: (recovered: () => Promise<void>) => Promise<void>,
): Promise<TrafficResult> {
  const clock = createNodeClock();
  const http = createNodeHttpClient();
  const transportTo = (order: readonly number[]): ApiTransport =>
    new ApiTransport(plane.clientConfig(order), { http, clock, headers: {}, timeoutMs: requestTimeoutMs });
  const transports = [transportTo(apiservers), transportTo(apiservers.toReversed())] as const;
  const apiClient = createApiClient({ http, clock, config: plane.clientConfig(apiservers), userAgent: "ledger" });
  const storeClient = connect({ endpoints: plane.storeUrls });
  try {
    const clients = { transports, apiClient, storeClient };
    const ledger = await Ledger.start({
      ...clients,
      clock,
      namespace: "default",
      seed: String(seed),
      thinkMs,
      workloads,
    });
    await untilAccepted(ledger)
      .then(() => disturb(() => untilAccepted(ledger)))
      .finally(() => ledger.stop());
    const verdict = ledger.judge(await readChanges(transports[0], { since: ledger.startRevision }));
    const problems = verdict.findings.map(({ workload, rule, message }) => `${workload}: ${rule}: ${message}`);
    return { verdict, problems: [...problems, ...(await hashProblems(plane))] };
  } finally {
    for (const client of [...transports, apiClient, storeClient]) client.close();
  }
}

export async function hashProblems(plane: ControlPlane): Promise<string[]> {
  const hashes = await plane.hashes();
  return new Set(hashes).size === 1 ? [] : [`the members' hashes differ: ${hashes.join(", ")}`];
}

async function untilAccepted({ requests }: Ledger): Promise<void> {
  const before = requests.length;
  const deadline = performance.now() + recoveryMs;
  while (requests.slice(before).filter(({ outcome }) => outcome === "accepted").length < recoveryWrites) {
    if (performance.now() > deadline) throw new Error(`the writers have not recovered after ${recoveryMs} ms`);
    await sleep(thinkMs / 3);
  }
}
