// Restarts the servers of a supervisor one at a time. A TLS connection is verified only when it is opened, so this is what
// ends the connections of a CA that is no longer trusted. Container runtimes, and so containers, keep running.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";
import { Deadline, logPlace, type ProcessKind, type ProcessState } from "@keelson/supervisor";

/** Those that accept client certificates or use a NATS seed, dependencies first. */
const order: readonly ProcessKind[] = [
  "nats",
  "log-store",
  "store",
  "apiserver",
  "scheduler",
  "controller-manager",
  "node",
  "metrics-database",
];
const readyLimitMs = 180_000;
const pollMs = 100;

export type Restartable = {
  readonly states: () => readonly ProcessState[] | Promise<readonly ProcessState[]>;
  readonly restart: (name: string) => Promise<unknown>;
};

/** A process that was stopped on purpose stays stopped. Throws AppError `local.not-ready`, or the reason of `signal`. */
export async function restartServers(supervisor: Restartable, signal?: AbortSignal): Promise<void> {
  const all = await supervisor.states();
  for (const { name } of order.flatMap((kind) => all.filter((one) => one.kind === kind && !one.stopped))) {
    signal?.throwIfAborted();
    await supervisor.restart(name);
    await untilReady(supervisor, name);
  }
}

async function untilReady(supervisor: Restartable, name: string): Promise<void> {
  const deadline = new Deadline(readyLimitMs);
  for (;;) {
    const state = (await supervisor.states()).find((one) => one.name === name);
    if (state === undefined || state.ready || state.stopped) return;
    if (deadline.hasPassed([state.pid]))
      throw new AppError("local.not-ready", `${name} is not ready after its restart (${logPlace(state)})`);
    await sleep(pollMs);
  }
}
