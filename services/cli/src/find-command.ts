// Finds the command that a command line names, and loads as little as possible for it. That shortens the start, and keeps
// resident commands small.
import { AppError } from "@keelson/base";
import type { Command } from "./command.ts";

/** By the first words of their names. A module must export every command that begins with them, unless a longer entry does. */
export const commandModules: Readonly<Record<string, () => Promise<object>>> = {
  at: () => import("./commands/history/at.ts"),
  backup: () => import("./commands/backup.ts"),
  "backup continuous": () => import("./commands/backup-continuous.ts"),
  "backup extract": () => import("./commands/backup-read.ts"),
  "backup list": () => import("./commands/backup-read.ts"),
  "backup schedule": () => import("./commands/backup-schedule.ts"),
  "backup verify": () => import("./commands/backup-verify.ts"),
  blame: () => import("./commands/history/blame.ts"),
  certs: () => import("./commands/certs.ts"),
  "certs rotate-ca": () => import("./commands/certs-rotate.ts"),
  chaos: () => import("./commands/chaos.ts"),
  "chaos drill": () => import("./commands/chaos-drill.ts"),
  "chaos operator": () => import("./commands/chaos-operator.ts"),
  completion: () => import("./catalogue.ts"),
  crictl: () => import("./commands/crictl.ts"),
  dashboard: () => import("./commands/dashboard.ts"),
  diff: () => import("./commands/history/diff.ts"),
  down: () => import("./commands/running.ts"),
  encryption: () => import("./commands/encryption-rotate.ts"),
  envtest: () => import("./commands/envtest.ts"),
  etcdctl: () => import("./commands/tools.ts"),
  events: () => import("./commands/history/events.ts"),
  export: () => import("./commands/history/export.ts"),
  feed: () => import("./commands/feed.ts"),
  forget: () => import("./commands/history/forget.ts"),
  fork: () => import("./commands/history/fork.ts"),
  image: () => import("./commands/image.ts"),
  incidents: () => import("./commands/history/incidents.ts"),
  init: () => import("./commands/machine/init.ts"),
  join: () => import("./commands/machine/join.ts"),
  kill: () => import("./commands/running.ts"),
  kubeconfig: () => import("./commands/kubeconfig.ts"),
  kubectl: () => import("./commands/tools.ts"),
  leave: () => import("./commands/machine/machine.ts"),
  log: () => import("./commands/history/log.ts"),
  logs: () => import("./commands/logs.ts"),
  "machine apply": () => import("./commands/machine/apply.ts"),
  "machine run": () => import("./commands/machine/machine.ts"),
  mcp: () => import("./commands/mcp.ts"),
  node: () => import("./commands/node.ts"),
  notify: () => import("./commands/notify.ts"),
  pause: () => import("./commands/running.ts"),
  plan: () => import("./commands/plan.ts"),
  reboot: () => import("./commands/machine/reboot.ts"),
  reconfigure: () => import("./commands/machine/reconfigure.ts"),
  record: () => import("./commands/history/record.ts"),
  relay: () => import("./commands/relay.ts"),
  "relay down": () => import("./commands/relay-local.ts"),
  "relay up": () => import("./commands/relay-local.ts"),
  replay: () => import("./commands/history/replay.ts"),
  reset: () => import("./commands/machine/machine.ts"),
  restore: () => import("./commands/restore.ts"),
  resume: () => import("./commands/running.ts"),
  show: () => import("./commands/history/show.ts"),
  start: () => import("./commands/running.ts"),
  status: () => import("./commands/running.ts"),
  stop: () => import("./commands/running.ts"),
  "store backup": () => import("./commands/store-backup.ts"),
  "store import": () => import("./commands/store-import.ts"),
  "store import status": () => import("./commands/store-import-switch.ts"),
  "store import switch": () => import("./commands/store-import-switch.ts"),
  "store member replace": () => import("./commands/member-replace.ts"),
  "store replica": () => import("./commands/store-replica.ts"),
  "store snapshot": () => import("./commands/snapshot.ts"),
  "store up": () => import("./commands/up.ts"),
  tag: () => import("./commands/history/tag.ts"),
  takeover: () => import("./commands/machine/takeover.ts"),
  "test-cluster": () => import("./commands/test-cluster.ts"),
  token: () => import("./commands/machine/token.ts"),
  undo: () => import("./commands/history/undo.ts"),
  up: () => import("./commands/up.ts"),
  upgrade: () => import("./commands/machine/upgrade.ts"),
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
  ...[
    "init",
    "join",
    "leave",
    "reset",
    "upgrade",
    "reconfigure",
    "reboot",
    "machine",
    "store up",
    "relay up",
    "relay down",
  ],
];

export async function findCommand(argv: readonly string[]): Promise<Command | undefined> {
  const modules = Object.entries(commandModules).map(([name, load]) => ({ name, load }));
  const loaded = (await longestMatch(modules, argv)?.load()) ?? {};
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

/** Returns the one with the longest name that `argv` begins with. */
export function longestMatch<Named extends { readonly name: string }>(
  all: readonly Named[],
  argv: readonly string[],
): Named | undefined {
  const matching = all.filter(({ name }) => name.split(" ").every((word, i) => argv[i] === word));
  return matching.toSorted((a, b) => b.name.length - a.name.length)[0];
}

function isCommand(value: unknown): value is Command {
  return typeof value === "object" && value !== null && "summary" in value && "run" in value;
}
