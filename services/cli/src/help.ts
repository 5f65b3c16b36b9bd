// What `keelson` prints when it runs no command: the overview, the list of all commands, and the suggestion for a name
// that it does not know.
import { closest } from "@keelson/base";
import type { Command } from "./command.ts";

/** The part of a command that its line in a list shows. */
export type Listed = Pick<Command, "name" | "summary">;

/** The text of `keelson --help`. It fits a terminal of 24 lines and 80 columns. */
export const overview = `Keelson is a Kubernetes control plane that survives the loss of a machine,
repairs itself, and tells you what happened.

Run a cluster
  up, down           start or stop a cluster on this machine
  init, join         build a highly available cluster of several machines
  upgrade            upgrade its machines one at a time
  backup, restore    back up a cluster; restore it
  store              run only the replicated store, in place of etcd

Break it, and see what happened
  kill, chaos drill  kill a process; kill each leader and check the recovery
  status, incidents  show what is wrong now; list what has failed
  notify             send problems to Alertmanager or a webhook

Diagnose, plan and test, also for other Kubernetes clusters
  why                say what is wrong, and which change is behind it
  log, undo, feed    list changes and who made them; take one back; stream them
  plan               show what an apply, a Helm upgrade or a drain would do
  dashboard, mcp     do the same in a browser; serve it to an AI agent
  envtest            run an operator's tests on Keelson

keelson COMMAND --help explains a command. keelson help --all lists them all.
`;

/** The sections of `keelson help --all`. An entry stands for a command, and for its sub-commands that have no entry. */
const sections: readonly (readonly [title: string, entries: readonly string[]])[] = [
  ["Run a cluster on this machine", ["up", "down", "status", "start", "stop", "kill", "pause", "resume", "node"]],
  [
    "Run a cluster of several machines",
    ["init", "join", "leave", "reset", "upgrade", "reconfigure", "reboot", "token"],
  ],
  ["Learn what has failed", ["incidents", "notify"]],
  ["Inject faults into a cluster", ["chaos"]],
  ["Back up and restore", ["backup", "restore", "takeover"]],
  ["Run the store alone, in place of etcd", ["store"]],
  ["Diagnose and plan, on any Kubernetes cluster", ["why", "plan", "dashboard", "mcp"]],
  ["Read and undo changes", ["log", "show", "diff", "blame", "undo", "at", "events", "logs", "replay", "fork"]],
  ["Keep a history", ["record", "tag", "export", "forget"]],
  ["Follow changes from your own services", ["feed", "relay"]],
  ["Test an operator", ["envtest", "test-cluster", "chaos operator"]],
  ["Manage images and credentials", ["image", "certs", "encryption", "kubeconfig"]],
  ["Run other tools with the cluster's credentials", ["kubectl", "etcdctl", "crictl"]],
];

/** Words that people know from other tools, and the command that does that here. */
const synonyms: ReadonlyMap<string, string> = new Map([
  ["diagnose", "why"],
  ["doctor", "why"],
  ["alerts", "notify"],
  ["history", "log"],
  ["revert", "undo"],
  ["rollback", "undo"],
  ...["apply", "create", "delete", "describe", "drain", "edit", "exec", "get", "patch", "rollout", "scale"].map(
    (verb) => [verb, `kubectl ${verb}`] as const,
  ),
]);

/** Returns the commands that `words` name, alone or as the start of their name. */
export function commandsUnder<Entry extends Listed>(words: string, commands: readonly Entry[]): readonly Entry[] {
  return commands.filter(({ name }) => `${name} `.startsWith(`${words} `));
}

/** Returns the text of `keelson help --all`, in which every command has one line. */
export function allCommands(commands: readonly Listed[]): string {
  const named = new Set(sections.flatMap(([, entries]) => entries));
  const membersOf = (entry: string): readonly Listed[] =>
    commandsUnder(entry, commands).filter(({ name }) => name === entry || !named.has(name));
  const groups = sections.map(([title, entries]) => ({
    title,
    members: entries.flatMap((entry) => membersOf(entry).toSorted((a, b) => depthOf(a) - depthOf(b))),
  }));
  const grouped = new Set(groups.flatMap(({ members }) => members));
  const others = { title: "Other", members: commands.filter((command) => !grouped.has(command)) };
  return [...groups, others].map(({ title, members }) => `${title}\n${listOf(members, commands)}\n`).join("\n");
}

function depthOf({ name }: Listed): number {
  return name.split(" ").length;
}

/** Returns one line for each command. The summaries are aligned as they would be for `alignedWith`. */
export function listOf(commands: readonly Listed[], alignedWith = commands): string {
  const width = Math.max(...alignedWith.map(({ name }) => name.length));
  return commands.map(({ name, summary }) => `  ${name.padEnd(width)}  ${summary}`).join("\n");
}

/** Returns what the user may have meant by words that name no command. It is empty if nothing is similar. */
export function suggestionsFor(words: readonly string[], commands: readonly Listed[]): readonly string[] {
  const [first = ""] = words;
  const synonym = synonyms.get(first.toLowerCase());
  if (synonym !== undefined) return [synonym];
  const names = commands.map(({ name }) => name.split(" "));
  // A sub-command that was typed without its group, such as `rotate-ca`.
  const withGroup = names.filter((name) => name.length > 1 && name.at(-1) === first);
  if (withGroup.length > 0) return withGroup.map((name) => name.join(" "));

  // Each word is corrected among those that can follow the words before it.
  const meant: string[] = [];
  const nextWords = (): readonly string[] =>
    names.filter((name) => meant.every((word, i) => name[i] === word)).flatMap((name) => name[meant.length] ?? []);
  for (const word of words) {
    const candidates = meant.length === 0 ? [...nextWords(), "help", "version"] : nextWords();
    const match = closest(word, candidates) ?? candidates.find((one) => word.length > 2 && one.startsWith(word));
    if (match === undefined) break;
    meant.push(match);
  }
  const isOnlyGroupRight = meant.length > 0 && meant.every((word, i) => word === words[i]);
  if (isOnlyGroupRight) return [...new Set(nextWords())].map((word) => [...meant, word].join(" "));
  return meant.length === 0 ? [] : [meant.join(" ")];
}
