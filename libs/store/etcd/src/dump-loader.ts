// Fills an empty state from a dump, chunk by chunk, and derives the rows that the dump omits. A part is loaded only
// when its checksum is correct, except for a large one, which is loaded as it arrives. Nothing is visible until `finish`
// makes the state current in a single write.
import { AppError, assert, messageOf } from "@keelson/base";
import { countRecords, type SegmentLoader } from "@keelson/mvcc";
import type { storepb } from "@keelson/wire";
import type { LoadOptions, StateLoader } from "./contract.ts";
import { dumpFormatVersion } from "./dump.ts";
import { badDump, DumpFrames, type RevisionSink } from "./dump-frames.ts";
import { leaseOfRow } from "./lease-store.ts";
import { heldPartSteps } from "./limits.ts";
import { LineageStore } from "./lineage-store.ts";
import { beginHistory } from "./new-history.ts";
import { clearState, type LoadTarget, type StateInstance } from "./state-instance.ts";

type Phase = "head" | "rows" | "ended" | "over";

export class DumpLoader implements StateLoader {
  readonly #target: LoadTarget;
  readonly #state: StateInstance;
  readonly #options: LoadOptions;
  #phase: Phase = "head";
  readonly #frames: DumpFrames;
  #currentCount = 0;
  #revisionCount = 0;
  #meta: storepb.MetaRow | undefined;

  constructor(target: LoadTarget, state: StateInstance, options: LoadOptions) {
    this.#target = target;
    this.#state = state;
    this.#options = options;
    this.#frames = new DumpFrames(options.rebirth?.markCompacted === true ? undefined : this.#revisionSink());
  }

  push(chunk: Uint8Array): void {
    assert(this.#phase !== "over", "no chunk follows the end of a load");
    this.#frames.push(chunk, (part) => this.#part(part));
  }

  finish(): void {
    const meta = this.#meta;
    if (this.#phase !== "ended" || meta === undefined || !this.#frames.complete) throw badDump("it is incomplete");
    this.#phase = "over";
    const { rebirth } = this.#options;
    this.#target.install(() => {
      if (rebirth === undefined) return this.#state.store.load(meta);
      // The dump's settings were loaded as rows, so the state's own `LineageStore` has not seen them.
      const lineage = new LineageStore(this.#state.store.tables).get();
      beginHistory(this.#state, { lineage, meta, timelineEnds: [] }, rebirth);
    });
  }

  abort(): void {
    if (this.#phase === "over") return;
    this.#phase = "over";
    clearState(this.#target.storage, this.#state.generation);
  }

  #part(part: storepb.DumpPart): void {
    if (part.end !== undefined) this.#end(part.end);
    else if (part.head !== undefined) this.#head(part.head);
    else this.#writeRows(() => this.#rows(part));
  }

  #writeRows(body: () => void): void {
    if (this.#phase !== "rows") throw badDump(`rows in phase ${this.#phase}`);
    this.#target.storage.write(body);
  }

  #head(head: storepb.DumpHead): void {
    if (this.#phase !== "head") throw badDump("a second head");
    if (head.formatVersion !== dumpFormatVersion) throw badDump(`format version ${head.formatVersion}`);
    if (head.meta === undefined) throw badDump("a head without meta");
    this.#meta = head.meta;
    this.#target.storage.write(() => {
      for (const row of head.leases) this.#state.leases.put(leaseOfRow(row));
      for (const { key, value } of head.settings) this.#state.store.tables.settings.put(key, value);
      for (const { resource, revision } of head.heads) this.#state.store.loadHead(resource, revision);
      // Alarms belong to members, and a restored cluster has different members.
      if (this.#options.rebirth === undefined) for (const alarm of head.alarms) this.#state.alarms.put(alarm);
    });
    this.#phase = "rows";
  }

  #rows(part: storepb.DumpPart): void {
    const { store, leases } = this.#state;
    for (const bytes of part.current) {
      const kv = store.loadCurrent(bytes);
      if (kv.lease !== 0n) leases.reattach([{ key: kv.key, from: 0n, to: kv.lease }]);
    }
    const dropsRevisions = this.#options.rebirth?.markCompacted === true;
    if (part.events.length > 0)
      this.#revisionCount += dropsRevisions ? countRecords(part.events) : store.loadEvents(part.events);
    this.#currentCount += part.current.length;
  }

  #revisionSink(): RevisionSink {
    const { store } = this.#state;
    let loader: SegmentLoader | undefined;
    const write = (body: (current: SegmentLoader) => void, totalBytes?: number): void =>
      this.#writeRows(() => {
        try {
          body((loader ??= store.beginLoadingEvents(totalBytes)));
        } catch (error) {
          // These bytes may not have been checked yet, so damage can cause any error except those of the disk.
          throw error instanceof AppError && error.code !== "mvcc.bad-segment" ? error : badDump(messageOf(error));
        }
      });
    return {
      bytesMin: heldPartSteps * store.log.stepSize.bytes,
      push: (records, totalBytes) => write((current) => current.push(records), totalBytes),
      finish: () => {
        write((current) => (this.#revisionCount += current.finish()));
        loader = undefined;
      },
    };
  }

  #end(end: storepb.DumpEnd): void {
    if (this.#phase !== "rows") throw badDump("an end without rows");
    const same = end.currentCount === this.#currentCount && end.revisionCount === this.#revisionCount;
    if (!same) throw badDump("counts differ");
    this.#phase = "ended";
  }
}
