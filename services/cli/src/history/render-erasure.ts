// The text of `keelson forget`: what it will erase, and what is left afterwards. No line is escaped yet.
import { displayName } from "@keelson/history";
import type { ErasurePlan, PendingPlace } from "@keelson/history/erasure";
import type { BackupPlace } from "@keelson/wire";
import { formatTime } from "./render.ts";

export type Erasure = ErasurePlan & { readonly hasRelayStream: boolean };

/** One line for each thing that is erased or removed. */
export function scopeLines(erasure: Erasure): readonly string[] {
  const { object, exists, owned, pods, formerRevisions, safetyCopies, hasRelayStream } = erasure;
  const counts = Object.entries(owned).map(([resource, count]) => `${count} ${resource}`);
  const subject = object.includes("/") ? object : `all ${object}`;
  const kept = object.includes("/") ? "its current version is kept" : "their current versions are kept";
  return [
    exists ? `the earlier versions of ${subject}; ${kept}` : `all versions of ${subject}`,
    ...(counts.length === 0 ? [] : [`the earlier versions of what it owns or owned: ${counts.join(", ")}`]),
    ...(pods === 0
      ? []
      : [`the logs of ${pods} ${pods === 1 ? "pod" : "pods"} so far, in the log store and on the nodes`]),
    ...formerRevisions.map(({ ref }) => `${displayName(ref)} itself, so kubectl rollout undo cannot return to it`),
    ...safetyCopies.map(
      ({ machine, path, atMs }) => `${onMachine(path, machine)}, a copy of the WHOLE store as of ${formatTime(atMs)}`,
    ),
    ...(hasRelayStream ? ["the stream of keelson relay up, whose consumers get a reset"] : []),
  ].map((line) => `  ${line}`);
}

export function pendingLines(pending: readonly PendingPlace[]): readonly string[] {
  return pending.map(({ place, reason }) => `  ${place}: ${reason}`);
}

/** What an erasure does not reach. */
export function remainderLines({ copies, isComplete, backups, object }: Erasure): readonly string[] {
  const places = copies.map(({ object: name, ref, fields, isCurrent }) => {
    const where = `${name}${ref.namespace === "" ? "" : ` -n ${ref.namespace}`}`;
    return `  ${where}: ${fields.join(", ")}${isCurrent ? "" : " (in its history)"}`;
  });
  const wasSearched = object.includes("/");
  return [
    ...(places.length === 0
      ? []
      : ["NOT erased, but they hold a copy. Change or delete each, and forget it too:", ...places]),
    ...(isComplete || !wasSearched ? [] : ["The search for copies was incomplete: there may be others."]),
    ...(backups.length === 0
      ? []
      : ["These backups may still have the earlier versions:", ...backups.flatMap(backupLines)]),
    "Backups and exports that you made yourself are not erased. If a value has leaked, revoke it.",
  ];
}

function backupLines({ kind, location, machine, files }: BackupPlace): readonly string[] {
  if (kind === "continuous")
    return [`  the continuous backup in ${onMachine(location, machine)}, until its --keep has passed`];
  if (files === undefined) return [`  those in ${onMachine(location, machine)}, which could not be listed`];
  return files.map(({ name }) => `  ${onMachine(`${location.replace(/\/$/, "")}/${name}`, machine)}`);
}

function onMachine(path: string, machine: string): string {
  return machine === "" ? path : `${path} on ${machine}`;
}
