// Raft snapshots as rows and files. Unlike a dump, a copy has each value once and nothing is rebuilt
// from it, and it leaves out the files that the receiver has.
//
// A file's name only suggests that two members have the same file: it is made of a counter and a CRC, and values that end
// in their own CRC give different files the same name. So a file is reused only if both sides find the same SHA-256.
import { AppError } from "@keelson/base";
import type { OrderedStorage, Sha256 } from "@keelson/ports";
import type { StateDump, StateLoader } from "../contract.ts";
import { positionOf } from "../dump.ts";
import { heldChunks } from "../held-reads.ts";
import { clearState, type LoadTarget, otherGeneration, type StateInstance } from "../state-instance.ts";
import { CopyLoader } from "./copy-loader.ts";
import { ReceivedFiles } from "./received-files.ts";
import { pinCopy, type PinnedCopy } from "./write-copy.ts";

export interface CopiedState {
  readonly storage: OrderedStorage;
  readonly current: () => StateInstance;
  readonly target: () => LoadTarget;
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

  /** What this member asks of a leader. */
  request(): Uint8Array {
    const { current, sha256 } = this.#state;
    return current().store.valueLog.copyRequest((own) =>
      sha256 === undefined ? [] : [...this.#received.list(), ...own.filter((name) => !this.#unusable.has(name))],
    );
  }

  /** The state as it is now, for the member that made the request. Undefined if that member must get a dump. */
  read(request: Uint8Array): StateDump | undefined {
    const state = this.#state.current();
    const toCopy = state.store.valueLog.filesToCopy(request);
    if (toCopy === undefined) return undefined;
    const snapshot = this.#prefersDump ? undefined : this.#state.storage.snapshot?.();
    this.#prefersDump = false;
    if (snapshot === undefined) return undefined;
    const copy = pinCopy(state, snapshot, { ...toCopy, sha256: this.#state.sha256 });
    this.#pinned.add(copy);
    const chunks = heldChunks(copy, this.#reportingErrors(copy.chunks), () => this.#release(copy));
    return { ...positionOf(state.store.meta()), chunks };
  }

  beginLoad(): StateLoader {
    this.releaseAll();
    const { current, sha256 } = this.#state;
    const target = this.#state.target();
    const install = (complete: () => void): void => {
      target.install(complete);
      this.#unusable.clear();
    };
    const onUnusable = (name: string): unknown => this.#unusable.add(name);
    return new CopyLoader({ ...target, install, current: current(), onUnusable, sha256 });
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
    for (const copy of this.#pinned) {
      copy.isReplaced = true;
      this.#release(copy);
    }
  }

  get #received(): ReceivedFiles {
    return new ReceivedFiles(this.#state.storage, otherGeneration(this.#state.current().generation));
  }

  *#reportingErrors(chunks: Iterable<Uint8Array>): Generator<Uint8Array, void> {
    try {
      yield* chunks;
    } catch (error) {
      if (error instanceof AppError && error.code === "storage.snapshot-expired") this.#prefersDump = true;
      throw error;
    }
  }

  #release(copy: PinnedCopy): void {
    if (this.#pinned.delete(copy)) copy.release();
  }
}
