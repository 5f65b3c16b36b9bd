// Three real members with known contents, and the ways to damage their files.
import { deepStrictEqual } from "node:assert";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must, text, utf8 } from "@keelson/base";
import { etcdserverpb, storepb } from "@keelson/wire";
import { retried, sleep, type SpawnOptions, type StoreOptions, StoreProcesses } from "./store-processes.ts";

const { Cluster, KV } = etcdserverpb;

export const patiently = { timeout: 60_000, interval: 50 };
const everything = { key: utf8("key"), rangeEnd: utf8("kez") };

export class DamagedStore {
  readonly store: StoreProcesses;
  readonly #written = new Map<string, string>();

  /** Its logs are short, so that no member can rebuild its database from its own. */
  static async start({ flags, ...options }: StoreOptions = {}): Promise<DamagedStore> {
    const short = { "snapshot-count": "20", "snapshot-catchup-entries": "5" };
    const damaged = new DamagedStore(await StoreProcesses.start({ ...options, flags: { ...short, ...flags } }));
    for (let i = 0; i < 2; i++) {
      await damaged.write(30);
      await damaged.flush();
    }
    return damaged;
  }

  private constructor(store: StoreProcesses) {
    this.store = store;
    store.expectRepairs();
  }

  /** Resolves with the last value, which no other has. */
  async write(count: number, through?: number): Promise<string> {
    const channel = this.store.channel(through ?? (await this.store.leader()));
    let value = "";
    for (let i = 0; i < count; i++) {
      const key = `key ${String(this.#written.size).padStart(4, "0")}`;
      value = `the value of ${key}.`;
      await retried(() => channel.unary(KV.Put, { key: utf8(key), value: utf8(value) }, { timeoutMs: 5_000 }));
      this.#written.set(key, value);
    }
    return value;
  }

  /** Has the running members commit their databases. */
  async flush(): Promise<void> {
    for (const member of [1, 2, 3].filter((one) => this.store.runs(one)))
      await retried(() => this.store.channel(member).unary(etcdserverpb.Maintenance.Defragment, {}));
  }

  path(member: number, ...names: readonly string[]): string {
    return join(this.store.directory, `m${member}`, ...names);
  }

  /** Flips a bit of `value` in the files that match, or that many bytes from it. */
  flip(member: number, pattern: string, value: string, offset = 0): void {
    const path = must(
      globSync(this.path(member, pattern)).find((one) => readFileSync(one).includes(value)),
      `a file has ${value}`,
    );
    const bytes = readFileSync(path);
    const at = bytes.indexOf(value) + offset;
    bytes[at] = (bytes[at] ?? 0) ^ 0x01;
    writeFileSync(path, bytes, { flag: "r+" });
  }

  /** Stops the members, has them damaged, and starts them with the same flags. */
  async whileStopped(members: readonly number[], harm: () => void, options?: SpawnOptions): Promise<void> {
    await Promise.all(members.map((member) => this.store.kill(member, "SIGTERM")));
    harm();
    for (const member of members) this.store.spawn(member, options);
  }

  async read(member: number): Promise<Map<string, string>> {
    const { kvs } = await this.store.channel(member).unary(KV.Range, everything, { timeoutMs: 10_000 });
    return new Map(kvs.map(({ key, value }) => [text(key), text(value)]));
  }

  async idOf(member: number, through = member): Promise<bigint | undefined> {
    const { members } = await retried(() =>
      this.store.channel(through).unary(Cluster.MemberList, { linearizable: true }),
    );
    return members.find(({ name }) => name === `m${member}`)?.ID;
  }

  /** Waits for three voters that have every write. Resolves with the repairs of each since the last call. */
  async repaired(): Promise<string[][]> {
    const kinds: string[][] = [];
    for (const member of [1, 2, 3]) deepStrictEqual(await retried(() => this.read(member)), this.#written);
    await this.write(1);
    const voters = async (): Promise<string[]> => {
      const { members } = await this.store.channel(1).unary(Cluster.MemberList, { linearizable: true });
      return members.flatMap(({ name, isLearner }) => (isLearner ? [] : name)).sort();
    };
    // A member serves only once the membership has its name.
    deepStrictEqual(await retried(voters), ["m1", "m2", "m3"]);
    await sleep(100); // a value is served a moment before its repair is recorded
    for (const member of [1, 2, 3]) kinds.push(this.takeRepairs(member));
    return kinds;
  }

  /** It also resets the count by which a member tells a failing disk. */
  takeRepairs(member: number): string[] {
    const [path] = globSync(this.path(member, "repairs.json"));
    if (path === undefined) return [];
    const { repairs } = JSON.parse(readFileSync(path, "utf8")) as storepb.ListRepairsResponse;
    rmSync(path);
    return repairs.map(({ kind }) => kind);
  }
}
