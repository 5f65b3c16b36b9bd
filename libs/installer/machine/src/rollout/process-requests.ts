// The agent's side of `keelson kill leader` and `keelson chaos drill`: it lists its processes, and kills one. request-handler.ts
// calls this only for a request that the cluster CA's key has signed.
import { AppError } from "@keelson/base";
import type { ProcessKind } from "@keelson/supervisor";
import type { AgentContext } from "../task.ts";
import { requireNoJob } from "./job.ts";

/** The components that elect a leader. No other process can be killed from another machine. */
export const electedKinds = ["store", "scheduler", "controller-manager"] as const satisfies readonly ProcessKind[];
export type ElectedKind = (typeof electedKinds)[number];

/** The longest that a killed process can be kept from restarting. */
export const holdMsMax = 10 * 60_000;

/** Returns the state and the role of each process. */
export async function listProcesses({ describe }: Pick<AgentContext, "describe">): Promise<object> {
  const { processes } = await describe();
  return {
    processes: processes.map(({ name, kind, pid, ready, role, revision }) => ({
      name,
      kind,
      pid,
      ready,
      role,
      revision,
    })),
  };
}

/**
 * Sends SIGKILL to a process of this agent, which the supervisor then restarts. The request names a process ID, so one that is
 * late or repeated cannot hit the restarted process. `holdMs` delays the restart. Throws AppError `machine.not-now`.
 */
export async function killProcess(
  { files, supervisor }: Pick<AgentContext, "files" | "supervisor">,
  { pid, holdMs }: { readonly pid?: number; readonly holdMs?: number },
): Promise<void> {
  requireNoJob(files);
  const target = supervisor.states().find((state) => state.alive && pid !== undefined && state.pid === pid);
  if (target === undefined || !electedKinds.some((kind) => kind === target.kind))
    throw new AppError("machine.not-now", `no store member, scheduler or controller manager has process ID ${pid}`);
  if (holdMs !== undefined && (target.kind === "store" || !(holdMs > 0 && holdMs <= holdMsMax)))
    throw new AppError("machine.not-now", `${target.name} cannot be kept down for ${holdMs} ms`);
  await supervisor.act("kill", target.name, holdMs);
}

/** Lets a killed process restart now. One that was stopped meanwhile stays stopped. */
export async function endHold(
  { supervisor }: Pick<AgentContext, "supervisor">,
  name: string | undefined,
): Promise<void> {
  const target = supervisor.states().find((state) => state.name === name && !state.stopped);
  if (target !== undefined) await supervisor.act("start", target.name);
}
