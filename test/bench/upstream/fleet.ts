// The simulated nodes that both control planes get: one `keelson-hollow`, with an administrator's credentials.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { endProcess } from "../../harness/end-process.ts";
import { thisCheckout } from "../../harness/store-members.ts";
import type { ApiClient } from "../apiserver/client.ts";
import { render, stopMs } from "../apiserver/servers.ts";
import { readRequests } from "../cluster/requests.ts";
import type { ControlPlane } from "./control-planes.ts";

export type Fleet = AsyncDisposable & { readonly pid: number };

const command = join(thisCheckout, "deploy/bootstrap/programs/keelson-hollow.cjs");
const lookMs = 2_000;
const readyMs = 600_000;

/** Resolves when all nodes are registered, and the controllers have finished with their taints and annotations. */
export async function startFleet(
  { apiservers, kubeconfig }: ControlPlane,
  { nodes, leaseSeconds }: { readonly nodes: number; readonly leaseSeconds: number },
): Promise<Fleet> {
  const flags = render({ kubeconfig, nodes, "node-lease-duration": leaseSeconds });
  const child = spawn(process.execPath, [command, ...flags], { stdio: "ignore" });
  const stop = (): Promise<void> => endProcess(child, "SIGTERM", stopMs);
  try {
    const until = performance.now() + readyMs;
    for (let writesBefore = 0; performance.now() < until;) {
      await sleep(lookMs);
      if (child.exitCode !== null) throw new Error(`the simulated nodes exited with ${child.exitCode}`);
      const { created, writes } = await nodeWrites(apiservers);
      if (created >= nodes && writes === writesBefore) return { pid: child.pid ?? 0, [Symbol.asyncDispose]: stop };
      writesBefore = writes;
    }
    throw new Error(`the Nodes still change after ${readyMs / 1000} s`);
  } catch (error) {
    await stop();
    throw error;
  }
}

/** The API servers' counters cost less than a list of thousands of Nodes. */
async function nodeWrites(apiservers: readonly ApiClient[]): Promise<Readonly<Record<"created" | "writes", number>>> {
  const requests = await readRequests(apiservers);
  const writes = [...requests].filter(([name]) => /^(POST|PUT|PATCH) nodes\b/.test(name));
  return {
    created: requests.get("POST nodes")?.total ?? 0,
    writes: writes.reduce((sum, [, { total }]) => sum + total, 0),
  };
}
