// Reads what is left of a damaged WAL. A member may keep its ID only if it can tell everything that it has promised: its
// term, its vote, and where its log ends. Entries before that end can be fetched again, because two logs that share an
// entry are equal up to it (Raft's log matching). If the damage may hide any of the three, there is no result.
//
// A damaged record whose header is intact still tells its type, index and term. Any other damage is a hole, which may have
// had any records, so only what follows it can show that they do not matter.
import { salvagedEntriesMax } from "./limits.ts";
import { decodeHeader, type Header, headerBytes, recordBytes, recordType } from "./record.ts";
import type { LogOwner } from "./recover.ts";
import { scanSegment } from "./scan.ts";
import type { EntryRecord, HardStateRecord, MarkRecord, WalRecord } from "./wal-record.ts";

/** `term` is undefined if the record's header is lost too. */
export type MissingEntry = { readonly kind: "missing"; readonly index: number; readonly term: number | undefined };

export interface SalvagedLog {
  readonly hardState: HardStateRecord;
  readonly start: MarkRecord;
  readonly restoring: MarkRecord | undefined;
  /** Contiguous, from `start.index + 1`. The last one has a term. */
  readonly entries: readonly (EntryRecord | MissingEntry)[];
  /** The last segment that was written. */
  readonly lastSegment: number;
}

/** Feed every segment in order of sequence, then `finish`. */
export class LogSalvage {
  readonly #owner: LogOwner;
  #hardState: HardStateRecord | undefined;
  #start: MarkRecord | undefined;
  #restoring: MarkRecord | undefined;
  #entries: (EntryRecord | MissingEntry)[] = [];
  #lastSegment: number | undefined;
  /** The last segment ended in what looks like a torn write. That is a hole if another segment follows. */
  #isTorn = false;
  /** No entry has followed the last hole. */
  #isEndUnknown = false;
  /** A hole may have replaced entries up to this index. */
  #doubtfulUpTo = 0;
  #isForeign = false;

  constructor(owner: LogOwner) {
    this.#owner = owner;
  }

  feed(sequence: number, bytes: Uint8Array): void {
    const source = { segment: sequence, bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length) };
    let scan = scanSegment(bytes, sequence, { batch: 0, remaining: 0 });
    if (scan.unused || (scan.end.kind === "torn" && scan.end.offset === 0)) return;
    if (this.#isTorn || sequence !== (this.#lastSegment ?? sequence - 1) + 1) this.#hole();
    this.#lastSegment = sequence;
    for (;;) {
      for (const record of scan.records) this.#take(record);
      const { end } = scan;
      this.#isTorn = end.kind === "torn";
      if (end.kind !== "rot") return;
      const next = end.offset + recordBytes(end.header?.length ?? 0);
      // A record that reaches beyond the file shows that the file was cut.
      if (end.header !== undefined && next <= bytes.length) {
        this.#takeHeader(end.header);
        scan = scanSegment(bytes, sequence, end.header, next);
        continue;
      }
      this.#hole();
      let from = end.offset + headerBytes;
      while (from < bytes.length && decodeHeader(source, from) === undefined) from += 8;
      if (from >= bytes.length) return;
      scan = scanSegment(bytes, sequence, scan.last, from);
    }
  }

  /** Undefined if the member cannot tell what it has promised. */
  finish(): SalvagedLog | undefined {
    const hardState = this.#hardState;
    const start = this.#start;
    const lastSegment = this.#lastSegment;
    if (hardState === undefined || start === undefined || lastSegment === undefined) return undefined;
    if (this.#isForeign || this.#isEndUnknown || start.data.length === 0 || this.#doubtfulUpTo > start.index)
      return undefined;
    const kept = this.#entries.filter(({ index }) => index > start.index);
    const lacking = (kept[0]?.index ?? start.index + 1) - start.index - 1;
    if (lacking + kept.filter(({ kind }) => kind === "missing").length > salvagedEntriesMax) return undefined;
    const entries = [...missing(start.index + 1, lacking), ...kept];
    return { hardState, start, restoring: this.#restoring, entries, lastSegment };
  }

  #hole(): void {
    this.#hardState = undefined;
    this.#isEndUnknown = true;
  }

  #take(record: WalRecord): void {
    switch (record.kind) {
      case "segment-head":
        this.#isForeign ||= record.clusterId !== this.#owner.clusterId || record.memberId !== this.#owner.memberId;
        return;
      case "hard-state":
        this.#hardState = record;
        return;
      case "entry":
        return this.#takeEntry(record);
      case "compacted":
        if (record.index >= (this.#start?.index ?? 0)) this.#start = record;
        return;
      case "restoring":
        this.#restoring = record;
        return;
      case "restored":
        this.#start = record;
        this.#entries = [];
        this.#restoring = undefined;
        this.#isEndUnknown = false;
        this.#doubtfulUpTo = 0;
        return;
    }
  }

  /** Without a head, a `compacted` or a `restoring` record the log is only longer, or older than the state, which is checked. */
  #takeHeader({ type, index, term }: Header): void {
    if (type === recordType.entry) this.#takeEntry({ kind: "missing", index, term });
    if (type === recordType.restored) this.#hole();
    // The vote is lost. A member that has voted for itself gives no other vote in that term.
    if (type === recordType.hardState)
      this.#hardState = { kind: "hard-state", term, vote: this.#owner.memberId, commit: this.#hardState?.commit ?? 0 };
  }

  #takeEntry(entry: EntryRecord | MissingEntry): void {
    const entries = this.#entries;
    entries.length = Math.min(entries.length, Math.max(0, entry.index - (entries[0]?.index ?? 0)));
    const before = entries.at(-1);
    const lacking = before === undefined ? 0 : entry.index - before.index - 1;
    // Entries of one term come from one leader, so a hole between two of them has replaced nothing.
    if (before !== undefined && (this.#isEndUnknown || lacking > 0) && before.term !== entry.term)
      this.#doubtfulUpTo = Math.max(this.#doubtfulUpTo, before.index);
    this.#isEndUnknown = false;
    if (lacking > salvagedEntriesMax) entries.length = 0;
    else for (const one of missing(entry.index - lacking, lacking)) entries.push(one);
    entries.push(entry);
  }
}

function missing(from: number, count: number): MissingEntry[] {
  return Array.from({ length: count }, (_, i) => ({ kind: "missing", index: from + i, term: undefined }));
}
