// nats-server reloads its configuration and certificates only on SIGHUP. Connections stay open.
import { textOf } from "@keelson/pki";
import type { ProcessState } from "@keelson/supervisor";

const pollMs = 2_000;

type Running = { readonly states: () => readonly ProcessState[] };

export function reloadNatsServers({ states }: Running): void {
  for (const { kind, pid } of states())
    if ((kind === "nats" || kind === "log-store") && pid !== undefined) process.kill(pid, "SIGHUP");
}

/** Reloads all servers of `running` whenever one of `files` changes. Returns a function that stops watching. */
export function tellNatsServers(running: Running, files: readonly string[]): () => void {
  const read = (): string => files.map(textOf).join();
  let known = read();
  const poll = (): void => {
    const now = read();
    if (now === known) return;
    known = now;
    reloadNatsServers(running);
  };
  const timer = setInterval(poll, pollMs).unref();
  return () => clearInterval(timer);
}
