// A node's resolv.conf: the host's name servers that are reachable from another network namespace.
import { tryReadText } from "@keelson/adapters/node";

/** The second file lists the upstream servers behind systemd-resolved's loopback stub. */
const candidates = ["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"] as const;

export function nodeResolvConf(read: (path: string) => string = (path) => tryReadText(path) ?? ""): string {
  for (const path of candidates) {
    const lines = read(path).split("\n");
    const reachable = lines.filter((line) => !/^\s*nameserver\s+(127\.|::1)/.test(line));
    if (reachable.some((line) => /^\s*nameserver\s/.test(line))) return reachable.join("\n");
  }
  return "# The host has no name server that its nodes can reach.\n";
}
