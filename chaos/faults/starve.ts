// CPU starvation without cgroups: a process is stopped for most of every period, or competes with busy loops.
import { spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

/** Starves what `pids` names until `stop`, which resolves with the processes running. */
export function starve(
  pids: () => readonly number[],
  duty: { readonly runMs: number; readonly stopMs: number },
): { stop(): Promise<void> } {
  let stopped = false;
  const send = (signal: "SIGSTOP" | "SIGCONT"): void => {
    for (const pid of pids()) process.kill(pid, signal);
  };
  const loop = (async () => {
    while (!stopped) {
      send("SIGSTOP");
      await sleep(duty.stopMs);
      send("SIGCONT");
      await sleep(duty.runMs);
    }
  })();
  return {
    stop: async () => {
      stopped = true;
      await loop;
    },
  };
}

/** Starts one busy loop for each CPU, at this process's priority. They end by themselves if this process is killed. */
export function saturateCpus(): () => void {
  const loop = `while kill -0 ${process.pid}; do :; done`;
  const burners = Array.from({ length: availableParallelism() }, () => spawn("sh", ["-c", loop], { stdio: "ignore" }));
  return () => burners.forEach((burner) => burner.kill("SIGKILL"));
}
