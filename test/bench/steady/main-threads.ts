// How busy the main thread of each of Keelson's processes is. It runs all JavaScript, so a role's ceiling is the load that fills it.
import { mainThreadSeconds } from "../../harness/process-usage.ts";
import type { Figures } from "../upstream/compare.ts";

const roles = /^(store|apiserver|scheduler|controller-manager)-/;

/** Counts from now until the result is called. A process that was started again meanwhile is left out. */
export function watchMainThreads(pids: () => ReadonlyMap<string, number>): () => Figures {
  const startedMs = performance.now();
  const before = [...pids()]
    .filter(([name]) => roles.test(name))
    .map(([name, pid]) => ({ name, pid, seconds: mainThreadSeconds(pid) }));
  return () => {
    const elapsedSeconds = (performance.now() - startedMs) / 1000;
    const now = pids();
    const shares = before
      .filter(({ name, pid }) => now.get(name) === pid)
      .map(
        ({ name, pid, seconds }) =>
          [`% of a core, main thread of ${name}`, (100 * (mainThreadSeconds(pid) - seconds)) / elapsedSeconds] as const,
      );
    return Object.fromEntries(shares);
  };
}
