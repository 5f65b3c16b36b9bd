// The numeric codes of entry kinds, which are the same on the wire and in the WAL.
import { AppError } from "@keelson/base";
import type { Entry } from "@keelson/raft";
import { raftpb } from "@keelson/wire";
import { changeOfEntryData } from "./membership.ts";

const { EntryKind } = raftpb;

export const entryKinds = {
  command: EntryKind.COMMAND,
  noop: EntryKind.NOOP,
  membership: EntryKind.MEMBERSHIP,
} as const;

/** An entry as the WAL has it. */
export type LoggedEntry = { readonly term: number; readonly entryKind: number; readonly data: Uint8Array };

export function loggedEntryOf(entry: Entry | undefined): LoggedEntry | undefined {
  return entry && { term: entry.term, entryKind: entryKinds[entry.kind], data: entry.data };
}

/** Builds an entry from its wire or WAL fields. Throws AppError `raft.malformed`. */
export function decodeEntry(kind: number, position: { index: number; term: number }, data: Uint8Array): Entry {
  const { index, term } = position;
  switch (kind) {
    case entryKinds.command:
      return { index, term, kind: "command", data };
    case entryKinds.noop:
      return { index, term, kind: "noop", data };
    case entryKinds.membership:
      return { index, term, kind: "membership", data, change: changeOfEntryData(data) };
    default:
      throw malformed(`entry kind ${kind}`);
  }
}

export function malformed(what: string): AppError {
  return new AppError("raft.malformed", `malformed peer data: ${what}`);
}
