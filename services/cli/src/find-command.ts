// Finds the command that a command line names, and loads as little as possible for it. That shortens the start, and keeps
// resident commands small. A command that is not listed here is found by loading the whole catalogue.
import { AppError } from "@keelson/base";
import type { Command } from "./command.ts";

/** By the first words of their names. A module must export every command that begins with them, unless a longer entry does. */
export const commandModules: Readonly<Record<string, () => Promise<object>>> = {
  at: () => import("./commands/history/at.ts"),
  blame: () => import("./commands/history/blame.ts"),
  dashboard: () => import("./commands/dashboard.ts"),
  diff: () => import("./commands/history/diff.ts"),
  down: () => import("./commands/running.ts"),
  envtest: () => import("./commands/envtest.ts"),
  etcdctl: () => import("./commands/tools.ts"),
  events: () => import("./commands/history/events.ts"),
  export: () => import("./commands/history/export.ts"),
  feed: () => import("./commands/feed.ts"),
  forget: () => import("./commands/history/forget.ts"),
  kubectl: () => import("./commands/tools.ts"),
  log: () => import("./commands/history/log.ts"),
  logs: () => import("./commands/logs.ts"),
  "machine run": () => import("./commands/machine/machine.ts"),
  mcp: () => import("./commands/mcp.ts"),
  plan: () => import("./commands/plan.ts"),
  record: () => import("./commands/history/record.ts"),
  relay: () => import("./commands/relay.ts"),
  "relay down": () => import("./commands/relay-local.ts"),
  "relay up": () => import("./commands/relay-local.ts"),
  replay: () => import("./commands/history/replay.ts"),
  show: () => import("./commands/history/show.ts"),
  status: () => import("./commands/running.ts"),
  "store import": () => import("./commands/store-import.ts"),
  "store import status": () => import("./commands/store-import-switch.ts"),
  "store import switch": () => import("./commands/store-import-switch.ts"),
  tag: () => import("./commands/history/tag.ts"),
  "test-cluster": () => import("./commands/test-cluster.ts"),
  undo: () => import("./commands/history/undo.ts"),
  up: () => import("./commands/up.ts"),
  why: () => import("./commands/history/why.ts"),
};

/** These supervise processes or change the machine, with /proc, namespaces and systemd. */
const linuxCommands = [
  ...[
    "up",
    "down",
    "start",
    "stop",
    "kill",
    "pause",
    "resume",
    "node",
    "crictl",
    "fork",
    "restore",
    "takeover",
    "chaos",
  ],
  ...["init", "join", "leave", "reset", "upgrade", "reconfigure", "machine", "store up", "relay up", "relay down"],
];

export async function findCommand(argv: readonly string[]): Promise<Command | undefined> {
  const modules = Object.entries(commandModules).map(([name, load]) => ({ name, load }));
  const loaded = await (longestMatch(modules, argv)?.load() ?? import("./catalogue.ts"));
  return longestMatch(Object.values(loaded).flat().filter(isCommand), argv);
}

/** Throws AppError `cli.usage` if the command cannot work on this operating system. */
export function requirePlatform({ name }: Pick<Command, "name">, platform = process.platform): void {
  const instead = "keelson test-cluster starts a cluster here";
  if (platform !== "linux" && linuxCommands.some((start) => `${name} `.startsWith(`${start} `)))
    throw new AppError("cli.usage", `${name} needs Linux, such as WSL or a virtual machine; ${instead}`);
  // Its etcd and kube-apiserver are shell scripts.
  if (platform === "win32" && name === "envtest")
    throw new AppError("cli.usage", `${name} needs Linux or macOS; ${instead}`);
}

function longestMatch<Named extends { readonly name: string }>(
  all: readonly Named[],
  argv: readonly string[],
): Named | undefined {
  const matching = all.filter(({ name }) => name.split(" ").every((word, i) => argv[i] === word));
  return matching.toSorted((a, b) => b.name.length - a.name.length)[0];
}

function isCommand(value: unknown): value is Command {
  return typeof value === "object" && value !== null && "summary" in value && "run" in value;
}
