// The end of a program that a test or benchmark has started.
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";

/** Sends the signal and waits until the process has gone; after `limitMs` it is killed. */
export async function endProcess(child: ChildProcess, signal: NodeJS.Signals, limitMs: number): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = once(child, "exit");
  child.kill(signal);
  const timer = setTimeout(() => child.kill("SIGKILL"), limitMs);
  await gone;
  clearTimeout(timer);
}
