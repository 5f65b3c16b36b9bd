// Converts a persist effect to WAL records, in write order.
import type { PersistEffect } from "@keelson/raft";
import type { WalRecord } from "@keelson/wal";
import type { Member } from "./member.ts";
import { entryKinds } from "./entry-kinds.ts";
import { encodeLogMark } from "./membership.ts";

export function persistRecords(
  effect: PersistEffect,
  owner: { readonly members: readonly Member[]; readonly incarnation: bigint },
): WalRecord[] {
  const records: WalRecord[] = [];
  if (effect.snapshot !== undefined) {
    const { index, term, conf } = effect.snapshot;
    const data = encodeLogMark({ conf, members: owner.members, confIndex: index }, owner.incarnation);
    records.push({ kind: "restored", index, term, data });
  }
  for (const { index, term, kind, data } of effect.entries)
    records.push({ kind: "entry", index, term, entryKind: entryKinds[kind], data });
  if (effect.hardState !== undefined) {
    const { term, vote, commit } = effect.hardState;
    records.push({ kind: "hard-state", term, vote: vote ?? 0n, commit });
  }
  return records;
}
