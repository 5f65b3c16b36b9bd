// An isolated machine: a network namespace with only loopback. No packet can leave it, and whatever a test leaves
// behind is easy to count.
import { spawnSync } from "node:child_process";

export type OfflineMachine = {
  /** Words before a command that is to run on it. */
  readonly enter: readonly string[];
  /** Links that somebody made and did not take away. */
  readonly links: () => readonly string[];
  readonly remove: () => void;
};

/** Undefined where this machine lets nobody make one: the test says why it is skipped. */
export function whyNoMachine(): string | undefined {
  if (process.getuid?.() !== 0) return "needs root";
  const missing = ["ip", "nsenter", "containerd", "runc", "nft"].filter(
    (tool) => spawnSync("sh", ["-c", `PATH=$PATH:/usr/sbin:/sbin command -v ${tool}`]).status !== 0,
  );
  return missing.length === 0 ? undefined : `needs ${missing.join(", ")}`;
}

export function createOfflineMachine(name: string): OfflineMachine {
  const ip = (...words: string[]): string => {
    const ran = spawnSync("ip", words, { encoding: "utf8" });
    if (ran.status !== 0) throw new Error(`ip ${words.join(" ")}: ${ran.stderr}`);
    return ran.stdout;
  };
  ip("netns", "add", name);
  ip("-n", name, "link", "set", "lo", "up");
  return {
    enter: ["nsenter", `--net=/run/netns/${name}`, "--"],
    links: () =>
      (JSON.parse(ip("-n", name, "-json", "link")) as readonly { readonly ifname: string }[])
        .map(({ ifname }) => ifname)
        .filter((link) => link !== "lo"),
    remove: () => void ip("netns", "delete", name),
  };
}
