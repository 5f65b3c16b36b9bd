// The agent's side of `keelson kill leader` and `keelson chaos drill`: it lists its processes, and kills one. order-handler.ts
// calls this only for a request that the cluster CA's key has signed.
import { AppError } from "@keelson/base";
import type { ProcessKind } from "@keelson/supervisor";
import type { AgentContext } from "../task.ts";
import { requireNoJob } from "./job.ts";

/** The components that elect a leader. No other process can be killed from another machine. */
export const electedKinds = ["store", "scheduler", "controller-manager"] as const satisfies readonly ProcessKind[];
export type ElectedKind = (typeof electedKinds)[number];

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
 * late or repeated cannot hit the restarted process. Throws AppError `machine.not-now`.
 */
export async function killProcess(
  { files, supervisor }: Pick<AgentContext, "files" | "supervisor">,
  pid: number | undefined,
): Promise<void> {
  requireNoJob(files);
  const target = supervisor.states().find((state) => state.alive && pid !== undefined && state.pid === pid);
  if (target === undefined || !electedKinds.some((kind) => kind === target.kind))
    throw new AppError("machine.not-now", `no store member, scheduler or controller manager has process ID ${pid}`);
  await supervisor.act("kill", target.name);
}
