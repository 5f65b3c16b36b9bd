// The workload of a run with the archive: a client that writes heartbeats and secrets, sets a hold, erases a key,
// damages a segment, and reads the history at random members all the time. check-archive.ts judges the answers.
import { type Prng, utf8 } from "@keelson/base";
import { type RpcChannel, RpcError } from "@keelson/ports";
import type { SimProcess } from "@keelson/sim";
import { erasuresPrefix, etcdserverpb, holdsPrefix, storepb } from "@keelson/wire";
import { channelsOf } from "./channels.ts";
import { clientProcess, type ClientParts, sleep } from "./clients.ts";
import type { Ledger } from "./ledger.ts";
import type { Member } from "./members.ts";
import type { SimOptions } from "./options.ts";

export const heartbeatKey = "/registry/leases/n1";
export const secretPrefix = "/expiring/";
export const erasedKey = "/registry/configmaps/leaked";

/** An answer of the History service. */
export type Reading = { readonly member: string } & (
  | { readonly kind: "scan"; readonly after: number; readonly answer: storepb.ScanResponse }
  | { readonly kind: "revisions"; readonly answer: storepb.RevisionsResponse; readonly wasErased: boolean }
  | {
      readonly kind: "range";
      readonly request: Pick<storepb.PastRangeRequest, "key" | "rangeEnd" | "revision">;
      readonly answer: storepb.PastRangeResponse;
      readonly wasErased: boolean;
    }
);

const { KV } = etcdserverpb;
const { History } = storepb;
const timeout = { timeoutMs: 1_000 };
const everything = { key: utf8("/"), rangeEnd: utf8("0") };

export function archiveFlags({ archive }: SimOptions): string[] {
  if (archive === undefined) return [];
  return [
    "--archive",
    "--archive-retention=0",
    `--archive-bytes=${archive === "small" ? 20_000 : 0}`,
    `--archive-secret-prefixes=${secretPrefix}`,
    "--archive-secret-retention=1s",
    "--archive-heartbeat-retention=300ms",
  ];
}

export class ArchiveClient {
  readonly readings: Reading[] = [];
  /** Where each member's history began when all of it was last read. */
  readonly audited = new Map<string, number>();
  /** The revision that a hold has kept from the start. */
  held: number | undefined;
  isErased = false;
  hasDamaged = false;
  readonly #parts: ClientParts;
  readonly #ledger: Ledger;
  readonly #members: readonly Member[];
  readonly #process: SimProcess;
  readonly #prng: Prng;
  readonly #channels: readonly RpcChannel[];
  #isStopped = false;
  #writes = 0;

  constructor(parts: ClientParts, ledger: Ledger, members: readonly Member[]) {
    this.#parts = parts;
    this.#ledger = ledger;
    this.#members = members;
    this.#process = clientProcess(parts, "h1", 800);
    this.#prng = parts.context.prng.fork("archive");
    this.#channels = channelsOf(parts, this.#process, { user: "root" });
    const start = (task: () => Promise<void>): void => void this.#process.wake("work", 100, () => void task());
    start(() => this.#repeat(() => this.#write(), 80));
    start(() => this.#repeat(() => this.#read(this.#prng.pick(members)), 200));
    start(() => this.#repeat(() => this.#readOverHole(), 100));
    start(() => this.#holdAndErase());
    if (this.#prng.chance(0.3)) start(() => this.#damage());
  }

  /** Ends the workload. From now on it reads the whole history of `core`, again while they disagree. */
  audit(core: readonly Member[]): void {
    this.#isStopped = true;
    const run = async (member: Member): Promise<void> => {
      for (;;) {
        const status = await this.#attempt(() => this.#to(member).unary(History.Status, {}, timeout));
        if (status?.archivedFrom !== this.audited.get(member.name)) await this.#attempt(() => this.#readAll(member));
        await sleep(this.#process, 500);
      }
    };
    for (const member of core) this.#process.wake("work", 0, () => void run(member));
  }

  async #repeat(step: () => Promise<unknown>, pauseMsMax: number): Promise<void> {
    while (!this.#isStopped) {
      await this.#attempt(step);
      await sleep(this.#process, this.#prng.float() * pauseMsMax);
    }
  }

  /** Undefined when the workload ended first. */
  async #persist<T>(step: () => Promise<T>): Promise<T | undefined> {
    while (!this.#isStopped) {
      const result = await this.#attempt(step);
      if (result !== undefined) return result;
      await sleep(this.#process, 50);
    }
    return undefined;
  }

  async #attempt<T>(step: () => Promise<T>): Promise<T | undefined> {
    try {
      return await step();
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      if (error.message.includes("still fetching")) this.#parts.context.count("archive still fetching");
      return undefined;
    }
  }

  #write(): Promise<unknown> {
    const dice = this.#prng.below(20);
    const secret = `${secretPrefix}${this.#prng.below(3)}`;
    if (dice === 0) return this.#compact(this.#ledger.head);
    if (dice === 1) return this.#any().unary(KV.DeleteRange, { key: utf8(secret) }, timeout);
    if (dice < 6) return this.#put(secret, `<${this.#prng.u32()}>`);
    return this.#put(heartbeatKey, `{"renewTime":"${new Date(++this.#writes * 1_000).toISOString()}"}`);
  }

  async #holdAndErase(): Promise<void> {
    // Each is conditional, so that an attempt that timed out cannot take effect after the erasure.
    for (let version = 0; version < 3; version++) {
      const compare = [{ key: utf8(erasedKey), target: etcdserverpb.CompareTarget.VERSION, version }];
      const success = [{ requestPut: { key: utf8(erasedKey), value: utf8(`<${this.#prng.u32()}>`) } }];
      await this.#persist(() => this.#any().unary(KV.Txn, { compare, success }, timeout));
    }
    await sleep(this.#process, this.#prng.float() * this.#parts.context.options.safetyMs * 0.7);
    // The other checkers know nothing of erasures, so the etcd API must not be able to read the erased values.
    await this.#persist(() => this.#put("/marker", ""));
    await this.#persist(() => this.#compact(this.#ledger.head));
    const erasure = await this.#persist(() => this.#put(erasuresPrefix + erasedKey, "{}"));
    this.isErased = erasure !== undefined;
    const revision = this.#ledger.head + 20;
    const made = await this.#persist(() =>
      this.#put(`${holdsPrefix}tag`, JSON.stringify({ revision, keepsSecrets: true })),
    );
    if (made !== undefined && made <= revision) this.held = revision;
  }

  async #damage(): Promise<void> {
    await sleep(this.#process, this.#prng.float() * this.#parts.context.options.safetyMs);
    const { disk } = this.#prng.pick(this.#members);
    const paths = disk.paths().filter((path) => path.endsWith(".seg"));
    if (paths.length === 0 || this.#isStopped) return;
    const path = this.#prng.pick(paths);
    disk.rot(path, this.#prng.below(disk.peek(path).length));
    this.hasDamaged = true;
    this.#parts.context.count("fault segment-rot");
  }

  #read(member: Member): Promise<unknown> {
    const revision = 1 + this.#prng.below(this.#ledger.head);
    const dice = this.#prng.below(4);
    if (dice === 0) return this.#scan(member, revision);
    if (dice === 1) return this.#revisions(member, revision);
    const key = utf8(this.#prng.pick([heartbeatKey, erasedKey, `${secretPrefix}0`, "/registry/minions/k0"]));
    return this.#range(member, { ...(dice === 2 ? everything : { key, rangeEnd: utf8("") }), revision });
  }

  /** Holes are soon filled, so random reads would seldom meet one. */
  async #readOverHole(): Promise<void> {
    for (const member of this.#members) {
      const [hole] = member.node?.archive?.catchUp.holes ?? [];
      if (hole !== undefined) await this.#scan(member, hole.after);
    }
  }

  async #readAll(member: Member): Promise<void> {
    this.audited.delete(member.name);
    const { archivedFrom, currentRevision } = await this.#scan(member, 0);
    for (let revision = archivedFrom + 1; revision <= currentRevision; revision += 64) {
      await this.#revisions(member, revision);
      await this.#range(member, { ...everything, revision });
    }
    if (this.held !== undefined && this.held >= archivedFrom && this.held <= currentRevision)
      await this.#range(member, { ...everything, revision: this.held });
    this.audited.set(member.name, archivedFrom);
  }

  async #scan(member: Member, after: number): Promise<storepb.ScanResponse> {
    const answer = await this.#to(member).unary(History.Scan, { after, archived: true }, timeout);
    this.readings.push({ member: member.name, kind: "scan", after, answer });
    return answer;
  }

  async #revisions(member: Member, first: number): Promise<void> {
    const wasErased = this.isErased;
    const revisions = Array.from({ length: this.#isStopped ? 64 : 8 }, (_, i) => first + i);
    const answer = await this.#to(member).unary(History.Revisions, { revisions, archived: true }, timeout);
    this.readings.push({ member: member.name, kind: "revisions", answer, wasErased });
  }

  async #range(member: Member, request: Extract<Reading, { kind: "range" }>["request"]): Promise<void> {
    const wasErased = this.isErased;
    const answer = await this.#to(member).unary(History.Range, request, timeout);
    this.readings.push({ member: member.name, kind: "range", request, answer, wasErased });
  }

  async #put(key: string, value: string): Promise<number> {
    const { header } = await this.#any().unary(KV.Put, { key: utf8(key), value: utf8(value) }, timeout);
    return header?.revision ?? Infinity;
  }

  #compact(revision: number): Promise<unknown> {
    return this.#any().unary(KV.Compact, { revision }, timeout);
  }

  #any(): RpcChannel {
    return this.#prng.pick(this.#channels);
  }

  #to({ number }: Member): RpcChannel {
    return this.#channels[number - 1] as RpcChannel;
  }
}
