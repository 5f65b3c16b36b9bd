// One history of the store: its members, and every state that it has been in. The judge is its only writer, and writes one
// key at a time, so it knows each state without asking the store.
import { concatBytes, type Init, must, utf8 } from "@keelson/base";
import { RpcError, type RpcMethod } from "@keelson/ports";
import { etcdserverpb, storepb } from "@keelson/wire";
import { callOptions, type Contents, contentsOf, describeContents, isSame, readAll, repeated } from "./contents.ts";
import type { Site } from "./site.ts";
import { check } from "./verdict.ts";

const { KV, Lease, Maintenance } = etcdserverpb;

const lockKey = "lock";
const leaseTtlSeconds = 3_600;

/** `revision` is undefined if the write that led to the state was not acknowledged. */
export type State = { readonly contents: Contents; readonly revision: number | undefined };

/** A data directory or a snapshot: it has the states of `history` up to `position` at least. */
export type Copy = { readonly history: History; position: number };

type Beginning = {
  readonly name: string;
  readonly voters: readonly number[];
  readonly first: State;
  readonly parent: History | undefined;
};

export class History {
  readonly name: string;
  /** The history that this one was recovered from. */
  readonly parent: History | undefined;
  readonly voters: number[];
  readonly replicas: number[] = [];
  readonly states: State[];
  /** An import has continued with its next revision, so what it writes from now on has revisions that are in use. */
  wasImported = false;
  readonly #site: Site;
  #writes = 0;
  /** An unacknowledged write that the store went on without, after `position`. `holders` may still have it in their logs. */
  #dropped: { readonly contents: Contents; readonly position: number; readonly holders: Set<number> } | undefined;

  constructor(site: Site, { name, voters, first, parent }: Beginning) {
    this.parent = parent;
    this.#site = site;
    this.name = name;
    this.voters = [...voters];
    this.states = [first];
  }

  get members(): readonly number[] {
    return [...this.voters, ...this.replicas];
  }

  get position(): number {
    return this.states.length - 1;
  }

  get contents(): Contents {
    return must(this.states.at(-1), "a history has a first state").contents;
  }

  /**
   * The last position at which the store had the contents that `machine` has after a recovery; -1 if it never did. A forced
   * member keeps its whole log, so it may also have a write that was dropped in its absence.
   */
  positionOf(contents: Contents, machine: number): number {
    if (this.#dropped?.holders.has(machine) && isSame(this.#dropped.contents, contents)) return this.#dropped.position;
    return this.states.findLastIndex((state) => isSame(state.contents, contents));
  }

  /** Puts a value that no other write of any history has. Resolves with its revision. */
  async put(machine: number, key: string, lease = 0n): Promise<number> {
    const value = this.#newValue();
    const answer = await this.#call(machine, KV.Put, { key: utf8(key), value: utf8(value), lease });
    return this.#record(new Map(this.contents).set(key, value), answer);
  }

  async delete(machine: number, key: string): Promise<void> {
    if (!this.contents.has(key)) return;
    this.#record(this.#without(key), await this.#call(machine, KV.DeleteRange, { key: utf8(key) }));
  }

  /** Sends a put whose answer nobody waits for. It is the last write before a disaster, and may or may not survive. */
  putUnacknowledged(machine: number, key: string): void {
    const value = this.#newValue();
    this.states.push({ contents: new Map(this.contents).set(key, value), revision: undefined });
    const answer = this.#site.channel(machine).unary(KV.Put, { key: utf8(key), value: utf8(value) }, callOptions);
    answer.catch(() => undefined); // the machine loses power
  }

  /** Ends the lease of the lock's holder, and takes the lock with a new one. Resolves with the fencing token. */
  async takeLock(machine: number): Promise<number> {
    const held = await this.#leaseOfLock(machine);
    if (held !== undefined)
      this.#record(this.#without(lockKey), await this.#call(machine, Lease.LeaseRevoke, { ID: held }));
    const { ID } = await this.#call(machine, Lease.LeaseGrant, { TTL: leaseTtlSeconds });
    return this.put(machine, lockKey, ID);
  }

  async snapshot(machine: number): Promise<Uint8Array> {
    const stream = this.#site.channel(machine).stream(Maintenance.Snapshot);
    stream.send({});
    stream.end();
    const blobs: Uint8Array[] = [];
    for await (const { blob } of stream.responses) blobs.push(blob);
    return concatBytes(blobs);
  }

  /** Checks that a member has the last state, and resolves with its revision. It settles an unacknowledged write. */
  async checkContents(machine: number): Promise<number> {
    const { revision, contents } = await readAll(this.#site, machine);
    if (this.states.at(-1)?.revision === undefined) {
      if (isSame(contents, this.contents)) this.states[this.position] = { contents, revision };
      else this.#dropLastState();
    }
    this.#dropped?.holders.delete(machine);
    const found = `m${machine} of ${this.name} has ${describeContents(contents)}`;
    check(isSame(contents, this.contents), "separation", `${found}, not ${describeContents(this.contents)}`);
    return revision;
  }

  /** Checks that the lock still has its lease. */
  async checkLease(machine: number): Promise<void> {
    const ID = await this.#leaseOfLock(machine);
    if (ID === undefined) return;
    const { TTL, keys } = await this.#call(machine, Lease.LeaseTimeToLive, { ID, keys: true });
    check(
      TTL > leaseTtlSeconds / 2 && keys.length === 1,
      "success",
      `the lock's lease has ${TTL} s and ${keys.length} keys`,
    );
  }

  /** Reads a state of this history from a member's archive. Resolves with false if the member says that it lacks it. */
  async checkPast(machine: number, { contents, revision }: State): Promise<boolean> {
    if (revision === undefined) return false;
    const request = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), revision };
    try {
      const { kvs } = await this.#site.channel(machine).unary(storepb.History.Range, request, callOptions);
      const found = `m${machine} has ${describeContents(contentsOf(kvs))} at revision ${revision}`;
      check(isSame(contentsOf(kvs), contents), "success", `${found}, not ${describeContents(contents)}`);
      return true;
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      check(
        /compacted|still fetching/.test(error.message),
        "success",
        `m${machine} cannot read its past: ${error.message}`,
      );
      return false;
    }
  }

  #dropLastState(): void {
    const { contents } = must(this.states.pop(), "a history has a first state");
    this.#dropped = { contents, position: this.position, holders: new Set(this.voters) };
  }

  async #leaseOfLock(machine: number): Promise<bigint | undefined> {
    const { kvs } = await this.#call(machine, KV.Range, { key: utf8(lockKey) });
    return kvs.find(({ lease }) => lease !== 0n)?.lease;
  }

  /** A repetition can only write the same value again, which is the same state. */
  #call<Request, Response>(
    machine: number,
    method: RpcMethod<Request, Response>,
    request: Init<Request>,
  ): Promise<Response> {
    return repeated(this.#site, machine, () => this.#site.channel(machine).unary(method, request, callOptions));
  }

  #record(contents: Contents, { header }: { readonly header: etcdserverpb.ResponseHeader | undefined }): number {
    const { revision } = must(header, "a response has a header");
    this.states.push({ contents, revision });
    return revision;
  }

  #without(key: string): Contents {
    return new Map([...this.contents].filter(([other]) => other !== key));
  }

  #newValue(): string {
    return `${this.name}.${++this.#writes}`;
  }
}
