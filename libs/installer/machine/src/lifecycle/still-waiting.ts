// Tells the operator, while a step of a command takes long, what it is waiting for.
import type { MachineFiles } from "../files.ts";
import { processStates } from "../host/service.ts";

const reportEveryMs = 15_000;

export type Wait = { readonly files: MachineFiles; readonly what: string; readonly say: (text: string) => void };

/** `what` completes "still …". */
export async function reportingWait<T>({ files, what, say }: Wait, work: Promise<T>): Promise<T> {
  const startedMs = performance.now();
  let isOver = false;
  const report = async (): Promise<void> => {
    // Before a start and after a stop there is no agent to ask.
    const states = await processStates(files).catch(() => []);
    const missing = states.filter(({ ready, stopped }) => !ready && !stopped).map(({ name }) => name);
    const seconds = Math.round((performance.now() - startedMs) / 1_000);
    if (!isOver) say(`still ${what} (${seconds} s${missing.length === 0 ? "" : `; not ready: ${missing.join(", ")}`})`);
  };
  const timer = setInterval(() => void report(), reportEveryMs).unref();
  try {
    return await work;
  } finally {
    isOver = true;
    clearInterval(timer);
  }
}
