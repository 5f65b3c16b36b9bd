// What a browser can ask of the server. An operation sends results until it ends or the browser cancels it.
import { setTimeout as sleep } from "node:timers/promises";
import type { User } from "./cluster/user.ts";
import { overdueMs } from "./limits.ts";

export type Context<Result, Input = never> = {
  readonly user: User;
  readonly signal: AbortSignal;
  /** Waits while the browser is behind. */
  readonly emit: (result: Result) => Promise<void>;
  /** Reports a failure without ending the operation. The next result clears it. */
  readonly warn: (error: unknown) => void;
  readonly onInput: (receive: (input: Input) => void) => void;
};

export type Operation<Parameters, Result, Input = never> = (
  context: Context<Result, Input>,
  parameters: Parameters,
) => Promise<void>;

/** The revision to show. Undefined for the present. */
export type At = { readonly at: number | undefined };

/** An empty namespace means all of them. */
export type Scope = At & { readonly namespace: string };

/** Polling takes at most one part in this many of the time, however slow `compute` is. */
const pollCostFactor = 3;

/**
 * Sends the result whenever it differs from the last one. A result for the past is computed once. It throws what
 * `compute` throws, and `view` starts the operation again.
 */
export async function poll<Result>(
  { signal, emit, warn }: Context<Result>,
  { at, intervalMs }: At & { readonly intervalMs: number },
  compute: () => Promise<Result>,
): Promise<void> {
  let sent: string | undefined;
  const reportOverdue = (): void => {
    if (sent !== undefined) warn(new Error(`there has been no answer for ${overdueMs / 1_000} s`));
    sent = undefined;
  };
  for (;;) {
    const startMs = performance.now();
    const overdue = setTimeout(reportOverdue, overdueMs).unref();
    const result = await compute().finally(() => clearTimeout(overdue));
    const json = JSON.stringify(result);
    if (json !== sent) await emit(result);
    if (at !== undefined) return;
    sent = json;
    const costMs = Math.min(overdueMs, (pollCostFactor - 1) * (performance.now() - startMs));
    await sleep(Math.max(intervalMs, costMs), undefined, { signal });
  }
}
