// The header of every response: cluster, member, revision and term. Reads at one revision share a header. Every write
// needs its own, so the ids, which cost the most, are encoded once.
import { concatBytes } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";

export type HeaderOptions = {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly revision: () => number;
  readonly term: () => number;
};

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
      this.#bytes = concatBytes([this.#ids, etcdserverpb.ResponseHeader.encode({ revision, raftTerm: term })]);
      this.#revision = revision;
      this.#term = term;
    }
    return this.#bytes;
  };
}
