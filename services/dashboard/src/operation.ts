// What a browser can ask of the server. An operation sends results until it ends or the browser cancels it.
import { setTimeout as sleep } from "node:timers/promises";
import { hasStatus } from "@keelson/control";
import { isTransient } from "./cluster/api.ts";
import type { User } from "./cluster/user.ts";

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

/** Sends the result whenever it differs from the last one. A result for the past is computed once. */
export async function poll<Result>(
  { signal, emit, warn }: Context<Result>,
  { at, intervalMs }: At & { readonly intervalMs: number },
  compute: () => Promise<Result>,
): Promise<void> {
  for (let sent: string | undefined; ; await sleep(intervalMs, undefined, { signal })) {
    try {
      const result = await compute();
      const json = JSON.stringify(result);
      if (json !== sent) await emit(result);
      if (at !== undefined) return;
      sent = json;
    } catch (error) {
      if (!isTransient(error) && (at !== undefined || !hasStatus(error, 403, 404))) throw error;
      warn(error);
      sent = undefined;
    }
  }
}
