// nats-server reads its certificates again only when it is told; connections go on. Whoever replaced the files, people too, has
// nothing else to do.
import { textOf } from "@keelson/pki";
import type { ProcessState } from "@keelson/supervisor";

const lookMs = 5_000;

type Running = { readonly states: () => readonly ProcessState[] };

export function reloadNatsServers({ states }: Running): void {
  for (const { kind, pid } of states()) if (kind === "nats" && pid !== undefined) process.kill(pid, "SIGHUP");
}

/** Tells all servers of `running` when one of `files` was replaced. Returns the way out. */
export function tellNatsServers(running: Running, files: readonly string[]): () => void {
  const read = (): string => files.map(textOf).join();
  let known = read();
  const look = (): void => {
    const now = read();
    if (now === known) return;
    known = now;
    reloadNatsServers(running);
  };
  const timer = setInterval(look, lookMs).unref();
  return () => clearInterval(timer);
}
