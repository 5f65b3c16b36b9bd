// The name servers that a node asks: those of the machine, as far as they can be reached from another network.
import { readFileSync } from "node:fs";

/** The second is where systemd-resolved keeps the servers behind its own on loopback. */
const candidates = ["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"] as const;

export function nodeResolvConf(read: (path: string) => string = textOf): string {
  for (const path of candidates) {
    const lines = read(path).split("\n");
    const reachable = lines.filter((line) => !/^\s*nameserver\s+(127\.|::1)/.test(line));
    if (reachable.some((line) => /^\s*nameserver\s/.test(line))) return reachable.join("\n");
  }
  return "# This machine names no server that its nodes could reach.\n";
}

function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return ""; // the next candidate
  }
}
