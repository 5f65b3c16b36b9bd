// The header of every response: cluster, member, revision and term. Reads at one revision share a header. Every write
// needs its own, so the ids, which cost the most, are encoded once.
import { lengthOfVarint, putVarint } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";

export type HeaderOptions = {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly revision: () => number;
  readonly term: () => number;
};

const revisionTag = 0x18;
const termTag = 0x20;

export class ResponseHeaders {
  readonly #options: HeaderOptions;
  readonly #ids: Uint8Array;
  #revision = -1;
  #term = -1;
  #bytes: Uint8Array = new Uint8Array(0);

  constructor(options: HeaderOptions) {
    this.#options = options;
    this.#ids = etcdserverpb.ResponseHeader.encode({ clusterId: options.clusterId, memberId: options.memberId });
  }

  /** Encoded header at `revision` (default: the store's current one; 0 leaves it out, as Cluster RPCs do). */
  readonly at = (revision = this.#options.revision()): Uint8Array => {
    const term = this.#options.term();
    if (revision !== this.#revision || term !== this.#term) {
      const ids = this.#ids;
      const bytes = new Uint8Array(ids.length + fieldLength(revision) + fieldLength(term));
      bytes.set(ids);
      putField(bytes, putField(bytes, ids.length, revisionTag, revision), termTag, term);
      this.#bytes = bytes;
      this.#revision = revision;
      this.#term = term;
    }
    return this.#bytes;
  };
}

function fieldLength(value: number): number {
  return value === 0 ? 0 : 1 + lengthOfVarint(value);
}

function putField(bytes: Uint8Array, at: number, tag: number, value: number): number {
  return value === 0 ? at : putVarint(bytes, putVarint(bytes, at, tag), value);
}
