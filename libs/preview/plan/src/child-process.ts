// Plans in a child process with bounded memory and time, for a server that must go on answering meanwhile.
import { fork } from "node:child_process";
import { AppError, concatBytes } from "@keelson/base";
import { compileCache, mainOf, ownModulesFlag } from "@keelson/supervisor";
import type { Change } from "./change.ts";
import type { ToChild, ToParent } from "./child-protocol.ts";
import { type Send, withoutEffect } from "./cluster/requests.ts";
import type { Report } from "./report.ts";

export type { Change } from "./change.ts";
export { mergePatchBetween } from "./cluster/apply-patch.ts";
export { changeOfUndo } from "./undo.ts";

export type ChildOptions = {
  readonly send: Send;
  readonly signal: AbortSignal;
  readonly objectsMax: number;
  readonly heapMbMax: number;
  readonly timeoutMs: number;
};

/** Like `planChange`. The process has ended when it settles. Its failures are AppError `plan.failed`. */
export async function planInChildProcess(change: Change, options: ChildOptions): Promise<Report> {
  const { signal, objectsMax, heapMbMax, timeoutMs } = options;
  signal.throwIfAborted();
  const child = fork(mainOf("plan"), {
    execArgv: [ownModulesFlag, `--max-old-space-size=${heapMbMax}`],
    env: { NODE_COMPILE_CACHE: compileCache },
    serialization: "advanced",
    stdio: ["ignore", "ignore", "ignore", "ipc"],
    signal,
  });
  const ended = new Promise((resolve) => child.once("close", resolve));
  const { promise, resolve, reject } = Promise.withResolvers<Report>();
  const fail = (message: string): void => reject(new AppError("plan.failed", message));
  const send = withoutEffect(options.send);
  const relay = async ({ id, request }: ToParent & { type: "request" }): Promise<void> => {
    const { status, headers, body } = await send(request);
    const response: ToChild = { type: "response", id, status, headers, body: concatBytes(await Array.fromAsync(body)) };
    child.send(response);
  };
  const timer = setTimeout(() => fail(`the simulation takes more than ${timeoutMs / 1000} s`), timeoutMs);
  child.on("error", reject);
  child.on("exit", () => fail(`the simulation ended early; it may need more than ${heapMbMax} MB of memory`));
  child.on("message", (message: ToParent) => {
    if (message.type === "request") relay(message).catch(reject);
    else if (message.type === "report") resolve(message.report);
    else fail(message.message);
  });
  child.send({ type: "plan", change, objectsMax } satisfies ToChild);
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
    child.kill("SIGKILL");
    await ended;
  }
}
