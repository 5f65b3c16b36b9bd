// Shares the log of problems, the settings and the reporter's lease through three keys of the store. An idle cluster costs one
// read of their revisions for each look, and the reporter's keep-alive. Neither writes a revision.
import { prefixEnd, text, utf8 } from "@keelson/base";
import { decodeLog, encodeLog, type SharedLog, type Sharing, type TrackerRole } from "@keelson/components/problems";
import type { ProblemLog } from "@keelson/findings/problems";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import type { MachineFiles } from "../files.ts";
import { keepAlive, lockKey } from "../store/leased-key.ts";
import { OwnMember } from "../store/own-member.ts";
import { probeCall, reporterLeaseSeconds, sharingFailsAfterMs, yieldMs } from "./limits.ts";
import { replaceKey, settingsKey } from "./notification-settings.ts";

const { KV, Lease } = etcdserverpb;

const prefix = utf8("/keelson/problems/");
const logKey = "/keelson/problems/log";
/** Its value is the reporter's name. */
const reporterKey = "/keelson/problems/reporter";

/** What the sharing needs to know of its machine. */
export type SharingPorts = {
  readonly files: MachineFiles;
  readonly name: string;
  /** The address of a member that has a leader. Undefined without a quorum. */
  readonly memberAddress: () => string | undefined;
  /** Whether this machine sends while nobody holds the lease. */
  readonly isStandIn: () => boolean;
  readonly hasWrongClock: () => boolean;
  /** Gets the sealed settings when they change. They are empty if there are none. */
  readonly onSettings: (sealed: string) => void;
};

export class StoreSharing implements Sharing {
  readonly #ports: SharingPorts;
  #connection: { readonly address: string; readonly member: OwnMember } | undefined;
  #lease: bigint | undefined;
  #shared: SharedLog = { log: undefined, revision: 0 };
  #settingsRevision: number | undefined;
  /** When the lease last had a holder. */
  #heldAtMs = performance.now();
  #isClosed = false;

  constructor(ports: SharingPorts) {
    this.#ports = ports;
  }

  async exchange(): ReturnType<Sharing["exchange"]> {
    const read = await this.#call((channel) => this.#read(channel));
    const role = read && (await this.#call((channel) => this.#roleGiven(channel, read.holder)));
    return { role: role ?? this.#roleAlone(), ...(read !== undefined && { shared: this.#shared }) };
  }

  async write(log: ProblemLog, revision: number): Promise<number | undefined> {
    const change = { key: logKey, value: encodeLog(log), revision };
    const written = await this.#call((channel) => replaceKey(channel, change, probeCall));
    if (written !== undefined) this.#shared = { log, revision: written };
    return written;
  }

  async resign(): Promise<void> {
    const ID = this.#lease;
    this.#lease = undefined;
    if (ID !== undefined) await this.#call((channel) => channel.unary(Lease.LeaseRevoke, { ID }, probeCall));
  }

  /** The lease is left to expire, so that an agent that stops does not wait for the store. */
  close(): void {
    this.#isClosed = true;
    this.#connection?.member.close();
  }

  /** Undefined if it fails. */
  async #call<T>(use: (channel: RpcChannel) => Promise<T>): Promise<T | undefined> {
    const address = this.#ports.memberAddress();
    if (address === undefined || this.#isClosed) return undefined;
    if (this.#connection?.address !== address) {
      this.#connection?.member.close();
      this.#connection = { address, member: new OwnMember(this.#ports.files, address) };
    }
    return this.#connection.member.call(use).catch(() => undefined);
  }

  /** Fetches what has changed, and returns the lease of the reporter's key. */
  async #read(channel: RpcChannel): Promise<{ readonly holder: bigint | undefined }> {
    const all = { key: prefix, rangeEnd: prefixEnd(prefix), keysOnly: true, serializable: true };
    const entries = new Map((await channel.unary(KV.Range, all, probeCall)).kvs.map((kv) => [text(kv.key), kv]));
    const get = async (key: string): Promise<{ readonly value: string; readonly revision: number }> => {
      const [entry] = (await channel.unary(KV.Range, { key: utf8(key) }, probeCall)).kvs;
      return { value: entry === undefined ? "" : text(entry.value), revision: entry?.modRevision ?? 0 };
    };
    if ((entries.get(logKey)?.modRevision ?? 0) !== this.#shared.revision) {
      const { value, revision } = await get(logKey);
      this.#shared = { log: decodeLog(value), revision };
    }
    if ((entries.get(settingsKey)?.modRevision ?? 0) !== this.#settingsRevision) {
      const { value, revision } = await get(settingsKey);
      this.#settingsRevision = revision;
      this.#ports.onSettings(value);
    }
    return { holder: entries.get(reporterKey)?.lease };
  }

  async #roleGiven(channel: RpcChannel, holder: bigint | undefined): Promise<TrackerRole> {
    const { name, hasWrongClock } = this.#ports;
    if (holder === undefined && hasWrongClock() && performance.now() - this.#heldAtMs < yieldMs) return "follower";
    const key = { key: utf8(reporterKey), value: utf8(name), ttlSeconds: reporterLeaseSeconds };
    // A read from a member that is a moment behind may lack the key, so a lease is dropped only when it has expired.
    if (this.#lease !== undefined && !(await keepAlive(channel, this.#lease, probeCall))) this.#lease = undefined;
    if (this.#lease === undefined && holder === undefined) this.#lease = await lockKey(channel, key, probeCall);
    this.#heldAtMs = performance.now();
    return this.#lease === undefined ? "follower" : "reporter";
  }

  /** One failed call does not prove that the reporter is gone. */
  #roleAlone(): TrackerRole {
    const hasQuorum = this.#ports.memberAddress() !== undefined;
    if (hasQuorum && performance.now() - this.#heldAtMs < sharingFailsAfterMs) return "follower";
    return this.#ports.isStandIn() ? "stand-in" : "bystander";
  }
}
