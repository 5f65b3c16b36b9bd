// Raft snapshots between two members of data format 4. Unlike a dump, a copy has each value once and nothing is rebuilt
// from it, and it leaves out the files that the receiver has.
//
// A file's name only suggests that two members have the same file: it is made of a counter and a CRC, and values that end
// in their own CRC give different files the same name. So a file is reused only if both sides find the same SHA-256.
import { AppError, emptyBytes, logIndex, revision, term } from "@keelson/base";
import type { Generation } from "@keelson/mvcc";
import type { OrderedStorage, Sha256 } from "@keelson/ports";
import { storepb } from "@keelson/wire";
import type { StateDump, StateLoader } from "../contract.ts";
import { releasing } from "../dump.ts";
import { clearState, otherGeneration, type StateInstance } from "../state-instance.ts";
import { copyVersion } from "./copy-frames.ts";
import { CopyLoader } from "./copy-loader.ts";
import { ReceivedFiles } from "./received-files.ts";
import { pinCopy, type PinnedCopy } from "./write-copy.ts";

export interface CopiedState {
  readonly storage: OrderedStorage;
  readonly current: () => StateInstance;
  readonly makeCurrent: (generation: Generation) => void;
  readonly onDamage: ((error: AppError) => void) | undefined;
  /** Without it no file is reused. */
  readonly sha256: (() => Sha256) | undefined;
}

export class StateCopies {
  readonly #state: CopiedState;
  readonly #pinned = new Set<PinnedCopy>();
  /** Files of the current state that a copy could not reuse, and that are not offered again. */
  readonly #unusable = new Set<string>();
  /** The tables of the last copy could not be held for as long as its link needed. A dump has no such limit. */
  #prefersDump = false;

  constructor(state: CopiedState) {
    this.#state = state;
  }

  /** What this member asks of a leader. It is empty in an earlier format, which the member must keep. */
  request(): Uint8Array {
    const { entries } = this.#state.current().store;
    if (entries === undefined) return emptyBytes;
    const own = entries.files.map(({ name }) => name).filter((name) => !this.#unusable.has(name));
    const offeredFiles = this.#state.sha256 === undefined ? [] : [...this.#received.list(), ...own];
    return storepb.CopyRequest.encode({ version: copyVersion, offeredFiles });
  }

  /** The state as it is now, for the member that made the request. Undefined if that member must get a dump. */
  read(request: Uint8Array): StateDump | undefined {
    const state = this.#state.current();
    const { version, offeredFiles } = storepb.CopyRequest.decode(request);
    if (version !== copyVersion || state.store.entries === undefined) return undefined;
    const snapshot = this.#prefersDump ? undefined : this.#state.storage.snapshot?.();
    this.#prefersDump = false;
    if (snapshot === undefined) return undefined;
    const copy = pinCopy(state, snapshot, { offered: new Set(offeredFiles), sha256: this.#state.sha256 });
    this.#pinned.add(copy);
    const meta = state.store.meta();
    return {
      index: logIndex(meta.appliedIndex),
      term: term(meta.appliedTerm),
      revision: revision(meta.revision),
      chunks: releasing(this.#chunksOf(copy), () => this.#release(copy)),
    };
  }

  beginLoad(): StateLoader {
    this.releaseAll();
    const { storage, current, sha256 } = this.#state;
    const makeCurrent = (generation: Generation): void => {
      this.#state.makeCurrent(generation);
      this.#unusable.clear();
    };
    const onUnusable = (name: string): void => void this.#unusable.add(name);
    return new CopyLoader({ storage, current: current(), makeCurrent, onUnusable, sha256 });
  }

  /** True while files of an unfinished copy are kept for the next one. */
  get hasReceivedFiles(): boolean {
    return this.#received.list().length > 0;
  }

  /** Removes those files. No load may be under way. */
  discardReceivedFiles(): void {
    if (this.hasReceivedFiles) clearState(this.#state.storage, otherGeneration(this.#state.current().generation));
  }

  /** Fails the copies that are being read, because their state is about to be replaced. */
  releaseAll(): void {
    for (const copy of this.#pinned) this.#release(copy);
  }

  get #received(): ReceivedFiles {
    return new ReceivedFiles(this.#state.storage, otherGeneration(this.#state.current().generation));
  }

  *#chunksOf(copy: PinnedCopy): Generator<Uint8Array, void> {
    try {
      for (const chunk of copy.chunks) {
        yield chunk;
        if (!this.#pinned.has(copy)) throw new AppError("state.replaced", "the state was replaced while it was read");
      }
    } catch (error) {
      if (error instanceof AppError && error.code === "storage.damaged") this.#state.onDamage?.(error);
      if (error instanceof AppError && error.code === "storage.snapshot-expired") this.#prefersDump = true;
      throw error;
    }
  }

  #release(copy: PinnedCopy): void {
    if (this.#pinned.delete(copy)) copy.release();
  }
}
