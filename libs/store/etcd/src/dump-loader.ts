// Fills an empty state from a dump, chunk by chunk, and derives the rows that the dump omits. A part is loaded only
// when its checksum is correct, except for a large revision, which is loaded as it arrives. Nothing is visible until `finish` makes the state current in a single write.
import { assert, messageOf } from "@keelson/base";
import type { OrderedStorage } from "@keelson/ports";
import { countRecords, type Generation, type SegmentLoader } from "@keelson/mvcc";
import type { storepb } from "@keelson/wire";
import type { LoadOptions, StateLoader } from "./contract.ts";
import { dumpFormatVersion } from "./dump.ts";
import { badDump, DumpFrames, type LargePartSink } from "./dump-frames.ts";
import { heldPartSteps } from "./limits.ts";
import { LineageStore } from "./lineage-store.ts";
import { beginHistory } from "./new-history.ts";
import { clearState, type StateInstance } from "./state-instance.ts";

export { restoredPosition } from "./new-history.ts";

type Phase = "head" | "rows" | "ended" | "over";

export class DumpLoader implements StateLoader {
  readonly #storage: OrderedStorage;
  readonly #state: StateInstance;
  readonly #makeCurrent: () => Generation;
  readonly #rebirth: LoadOptions["rebirth"];
  readonly #firstRevision: number | undefined;
  #phase: Phase = "head";
  readonly #frames: DumpFrames;
  #currentCount = 0;
  #revisionCount = 0;
  #meta: storepb.MetaRow | undefined;

  /** `makeCurrent` runs inside the last write and returns the generation that was replaced. */
  constructor(
    storage: OrderedStorage,
    state: StateInstance,
    options: LoadOptions & { readonly makeCurrent: () => Generation; readonly firstRevision?: number },
  ) {
    this.#storage = storage;
    this.#state = state;
    this.#makeCurrent = options.makeCurrent;
    this.#rebirth = options.rebirth;
    this.#firstRevision = options.firstRevision;
    this.#frames = new DumpFrames(options.rebirth?.markCompacted === true ? undefined : this.#largePartSink());
  }

  push(chunk: Uint8Array): void {
    assert(this.#phase !== "over", "no chunk follows the end of a load");
    this.#frames.push(chunk, (part) => this.#part(part));
  }

  finish(): void {
    const meta = this.#meta;
    if (this.#phase !== "ended" || meta === undefined || !this.#frames.complete) throw badDump("it is incomplete");
    this.#phase = "over";
    const old = this.#storage.write(() => {
      if (this.#rebirth === undefined) this.#state.store.load(meta, this.#firstRevision);
      else {
        // The dump's settings were loaded as rows, behind the back of the state's own `LineageStore`.
        const lineage = new LineageStore(this.#state.store.tables).get();
        beginHistory(this.#state, { lineage, meta, timelineEnds: [] }, this.#rebirth);
      }
      return this.#makeCurrent();
    });
    clearState(this.#storage, old);
  }

  abort(): void {
    if (this.#phase === "over") return;
    this.#phase = "over";
    clearState(this.#storage, this.#state.generation);
  }

  #part(part: storepb.DumpPart): void {
    if (part.end !== undefined) {
      this.#end(part.end);
      return;
    }
    if (part.head !== undefined) this.#head(part.head);
    else if (this.#phase === "rows") this.#storage.write(() => this.#rows(part));
    else throw badDump(`rows in phase ${this.#phase}`);
  }

  #head(head: storepb.DumpHead): void {
    if (this.#phase !== "head") throw badDump("a second head");
    if (head.formatVersion !== dumpFormatVersion) throw badDump(`format version ${head.formatVersion}`);
    if (head.meta === undefined) throw badDump("a head without meta");
    this.#meta = head.meta;
    this.#storage.write(() => {
      for (const { id, ttlSeconds, deadlineMs } of head.leases) {
        this.#state.leases.put({ id, grantedTtlSeconds: ttlSeconds, deadlineMs });
      }
      for (const { key, value } of head.settings) this.#state.store.tables.settings.put(key, value);
      for (const { resource, revision } of head.heads) this.#state.store.loadHead(resource, revision);
      // Alarms belong to members, and a restored cluster has different members.
      if (this.#rebirth === undefined) for (const alarm of head.alarms) this.#state.alarms.put(alarm);
    });
    this.#phase = "rows";
  }

  #rows(part: storepb.DumpPart): void {
    const { store, leases } = this.#state;
    for (const bytes of part.current) {
      const kv = store.loadCurrent(bytes);
      if (kv.lease !== 0n) leases.reattach([{ key: kv.key, from: 0n, to: kv.lease }]);
    }
    if (part.events.length > 0) {
      const revisions =
        this.#rebirth?.markCompacted === true ? countRecords(part.events) : store.loadEvents(part.events);
      this.#revisionCount += revisions;
    }
    this.#currentCount += part.current.length;
  }

  #largePartSink(): LargePartSink {
    const { store } = this.#state;
    let loader: SegmentLoader | undefined;
    const write = (body: (current: SegmentLoader) => void, totalBytes?: number): void => {
      if (this.#phase !== "rows") throw badDump(`rows in phase ${this.#phase}`);
      this.#storage.write(() => {
        try {
          body((loader ??= store.beginLoadingEvents(totalBytes)));
        } catch (error) {
          // These bytes have not been checked yet, so damage can cause an error of any kind.
          throw badDump(messageOf(error));
        }
      });
    };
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
