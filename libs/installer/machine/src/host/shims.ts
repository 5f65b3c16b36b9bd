// Finds the containers of one runtime through their shims: a shim's command line contains the runtime's socket.
import { readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { tryReadText } from "@keelson/adapters/node";
import { parseProcessStat } from "@keelson/base";
import { Deadline } from "@keelson/supervisor";
import { commandOf, processesHere } from "./processes-here.ts";

const endLimitMs = 10_000;

/** Kills the containers of the runtime whose state is in `folder`, then their shims. */
export async function killShims(folder: string): Promise<void> {
  const deadline = new Deadline(endLimitMs);
  for (let shims = shimsOf(folder); shims.length > 0 && !deadline.hasPassed(); shims = shimsOf(folder)) {
    for (const pid of [...shims.flatMap(childrenOf), ...shims]) kill(pid);
    await sleep(50);
  }
}

function shimsOf(folder: string): readonly number[] {
  return processesHere().filter((pid) => {
    const words = commandOf(pid);
    return /containerd-shim/.test(words[0] ?? "") && words.some((word) => word.startsWith(`${folder}/`));
  });
}

function childrenOf(parent: number): readonly number[] {
  return readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0 && parseProcessStat(tryReadText(`/proc/${pid}/stat`) ?? "").parentPid === parent);
}

export function kill(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // it has already exited
  }
}
