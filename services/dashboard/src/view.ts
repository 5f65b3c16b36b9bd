// Starts, restarts and ends every view. A view only reads, and throws what it cannot read. From then until its next
// result, the browser knows that what it shows is not current.
import { setTimeout as sleep } from "node:timers/promises";
import { backoffMs } from "@keelson/base";
import { requireHistory } from "./cluster/history.ts";
import type { Probe } from "./cluster/probe.ts";
import type { User } from "./cluster/user.ts";
import { restartPauseMsMax, retryMs } from "./limits.ts";
import type { At, Context, Operation } from "./operation.ts";

/**
 * What a view needs in order to be current. `cluster` is the cluster's objects, which for a past revision come from the
 * history. `nothing` is for a view that must go on without a quorum, and says itself what it does not know.
 */
export type Needs = "cluster" | "history" | "nothing";

/** The operation ends when the browser cancels it, or when `read` returns, as it does for a past revision. */
export function view<Parameters extends object, Result, Input>(
  needs: Needs,
  read: Operation<Parameters, Result, Input>,
): Operation<Parameters, Result, Input> {
  return async (context, parameters) => {
    const { user, signal } = context;
    const isPast = (parameters as Partial<At>).at !== undefined;
    const source = isPast && needs === "cluster" ? "history" : needs;
    const probe = probeOf(user, source);
    const start = async (own: Context<Result, Input>): Promise<void> => {
      if (source === "history") await requireHistory(user);
      await read(own, parameters);
    };
    probe?.follow(signal);
    for (let failures = 1; !signal.aborted; failures++) {
      try {
        return await attempt(context, probe, start);
      } catch (error) {
        if (signal.aborted) return;
        context.warn(error);
      }
      // While the probe fails, an attempt sends no request.
      if (probe?.outage !== undefined) failures = 1;
      await sleep(backoffMs(failures, retryMs, restartPauseMsMax), undefined, { signal });
    }
  };
}

function probeOf({ clusterProbe, recorderProbe }: User, source: Needs): Probe | undefined {
  if (source === "nothing") return undefined;
  return source === "history" ? (recorderProbe ?? clusterProbe) : clusterProbe;
}

/** Rejects as soon as the probe fails, even if a request of `run` hangs. Whatever `run` sends afterwards is dropped. */
async function attempt<Result, Input>(
  context: Context<Result, Input>,
  probe: Probe | undefined,
  run: (context: Context<Result, Input>) => Promise<void>,
): Promise<void> {
  if (probe?.outage !== undefined) throw probe.outage.error;
  const ended = new AbortController();
  const { signal } = ended;
  const interrupted = Promise.withResolvers<void>();
  context.signal.addEventListener("abort", () => interrupted.resolve(), { signal });
  probe?.follow(signal, interrupted.reject);
  const emit = async (result: Result): Promise<void> => (signal.aborted ? undefined : context.emit(result));
  const warn = (error: unknown): void => (signal.aborted ? undefined : context.warn(error));
  try {
    await Promise.race([run({ ...context, signal, emit, warn }), interrupted.promise]);
  } finally {
    ended.abort();
  }
}
