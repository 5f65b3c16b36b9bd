// What this machine does with the orders of a rollout. The decisions are in `@keelson/lifecycle`.
import { existsSync } from "node:fs";
import { productVersion } from "@keelson/base";
import { architectureHere } from "@keelson/images";
import { carryOut, fulfils, type Job, type MachineState, type Order, type OrderFacts } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { lifecyclePorts } from "../lifecycle/lifecycle-ports.ts";
import { readRollbackPoint } from "../releases/rollback-point.ts";
import { currentRelease, ownRelease, releaseFolder } from "../releases/selection.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import type { AgentContext } from "../task.ts";
import { withFlags } from "./flags-for-machine.ts";
import { latestJob, runJob } from "./job.ts";
import { checkRelease } from "./unpack-package.ts";

export function inspect({ files, supervisor }: Pick<AgentContext, "files" | "supervisor">, order: Order): MachineState {
  // Read first: what a job has changed is complete once it has ended.
  const job = latestJob(files);
  const facts = orderFacts(files);
  return {
    version: productVersion,
    architecture: facts.architecture,
    isDone: fulfils(order, facts, ownRelease(files)),
    failing: supervisor.states().flatMap(({ name, ready, stopped }) => (ready || stopped ? [] : name)),
    ...(job !== undefined && { job }),
  };
}

/** Checks all that can be checked without a restart. `needs`: the digest of a package that has to be sent first. */
export async function prepare(files: MachineFiles, { change }: Order): Promise<{ readonly needs?: string }> {
  const { settings, architecture } = orderFacts(files);
  if (change.kind === "reconfigure") {
    const ports = lifecyclePorts(files, { say: () => undefined, ignored: change.ignoredPreflightErrors });
    await ports.preflight(withFlags(settings, change.flags), true);
    return {};
  }
  const digest = change.digests[architecture] ?? "";
  if (!existsSync(releaseFolder(files, digest))) return { needs: digest };
  await checkRelease(files, { version: change.version, digest });
  return {};
}

/** `keelson machine apply`. */
export function applyOrder(files: MachineFiles, say: (text: string) => void): Promise<Job> {
  return runJob(files, (order) => carryOut(lifecyclePorts(files, { say }), order, orderFacts(files)));
}

function orderFacts(files: MachineFiles): OrderFacts {
  return {
    settings: loadSettings(files.settings),
    release: currentRelease(files),
    architecture: architectureHere(),
    rollbackPoint: readRollbackPoint(files),
    withFlags,
  };
}
