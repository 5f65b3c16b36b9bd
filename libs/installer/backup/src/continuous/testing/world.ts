// For tests: a store and a location in memory, each with its faults, and shippers that a test steps by hand.
import { createHash, randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError, crc32c, emptyBytes, text, utf8 } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { holdsPrefix, mvccpb, storepb } from "@keelson/wire";
import type { Chunks } from "../../chunks.ts";
import { scryptCost } from "../../limits.ts";
import type { BackupStorage, NameRange, StoredFile } from "../../storage.ts";
import type { Moment } from "../choose-revision.ts";
import { type FetchedPoint, fetchPoint, type RestorePoint } from "../fetch-point.ts";
import { Keyring } from "../keyring.ts";
import { type ListedFile, parseFileName } from "../names.ts";
import { Repository } from "../repository.ts";
import type { OpenSnapshot, StoreLog } from "../store-log.ts";

export type State = Readonly<Record<string, string>>;

export class MemoryStore {
  clusterId = 0xabcn;
  lineage: storepb.Lineage = { ...storepb.Lineage.decode(emptyBytes), id: randomUUID() };
  runId: string = randomUUID();
  compacted = 0;
  /** Whether compacted revisions can still be read, though without their hashes. */
  hasArchive = false;
  /** Undefined while there is none. */
  leader: string | undefined = "a";
  auth: storepb.AuthDump = { enabled: false, revision: 1, users: [], roles: [] };
  /** By revision, from 2 on. */
  readonly #log: storepb.StoredRevision[] = [];
  readonly #hashes: number[] = [];

  get revision(): number {
    return this.#log.length + 1;
  }

  /** Undefined deletes. */
  write(key: string, value: string | undefined, lease = 0n): void {
    const modRevision = this.revision + 1;
    const last = this.#log.findLast(({ events }) => text(events[0]?.kv?.key ?? emptyBytes) === key)?.events[0]?.kv;
    const prevKv = last?.version === 0 ? undefined : last;
    if (value === undefined && prevKv === undefined) return;
    const fields =
      value === undefined
        ? { value: emptyBytes, version: 0, createRevision: 0, lease: 0n }
        : {
            value: utf8(value),
            version: (prevKv?.version ?? 0) + 1,
            createRevision: prevKv?.createRevision ?? modRevision,
            lease,
          };
    const type = mvccpb.EventType[value === undefined ? "DELETE" : "PUT"];
    const events = [{ type, kv: { key: utf8(key), modRevision, ...fields }, prevKv }];
    this.#hashes.push(crc32c(utf8(`${key}=${value}`), this.#hashes.at(-1)));
    this.#log.push({ ...storepb.StoredRevision.decode(emptyBytes), revision: modRevision, events });
  }

  /** As `--force-new-cluster` on a member that was behind. */
  loseAfter(revision: number): void {
    this.#log.length = revision - 1;
    this.#hashes.length = revision - 1;
    this.runId = randomUUID();
  }

  /** A store that starts on a copy of this one's disk. */
  copy(): MemoryStore {
    const store = Object.assign(new MemoryStore(), { clusterId: this.clusterId, lineage: this.lineage });
    store.#log.push(...this.#log);
    store.#hashes.push(...this.#hashes);
    return store;
  }

  /** A store that was restored from this one's latest revision, though without a bump. */
  restoredFrom({ parent }: RestorePoint): MemoryStore {
    const lineage = { ...parent, id: randomUUID(), ancestors: [parent.id, ...parent.ancestors] };
    return Object.assign(this.copy(), { clusterId: this.clusterId + 1n, lineage });
  }

  stateAt(revision: number): State {
    return applied({}, this.#log.slice(0, revision - 1));
  }

  /** As the member with that name serves it. */
  member(name: string): StoreLog {
    return {
      read: async ({ after = 0, bytesMax = 0 }) => {
        const isCompacted = !this.hasArchive && bytesMax > 0 && after < this.revision && after + 1 < this.compacted;
        const revisions = bytesMax === 0 || isCompacted ? [] : this.#log.slice(after - 1, after - 1 + 50);
        const ids = revisions.flatMap(({ events }) => events.flatMap(({ kv }) => kv?.lease || []));
        return {
          clusterId: this.clusterId,
          currentRevision: this.revision,
          hasLeader: this.leader !== undefined,
          isLeader: this.leader === name,
          revisions,
          isCompacted,
          afterHash: this.#hashAt(after),
          lastHash: this.#hashAt(after + revisions.length),
          hashes: revisions.map(({ revision }) => this.#hashAt(revision)),
          lineage: this.lineage,
          runId: this.runId,
          eventsLeft: 0,
          leases: ids.map((id) => ({ id, ttlSeconds: Number(id) * 100, deadlineMs: 0 })),
          auth: this.auth,
        };
      },
      auth: async () => this.auth,
      tags: async () =>
        Object.fromEntries(
          Object.entries(this.stateAt(this.revision))
            .filter(([key]) => key.startsWith(holdsPrefix))
            .map(([key, value]) => [key.slice(holdsPrefix.length), Number(value)]),
        ),
      snapshot: async () => this.#snapshot(),
    };
  }

  #hashAt(revision: number): number {
    return revision < this.compacted ? 0 : (this.#hashes[revision - 2] ?? 0);
  }

  #snapshot(): OpenSnapshot {
    const state = utf8(JSON.stringify(this.stateAt(this.revision)));
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield state;
      yield createHash("sha256").update(state).digest();
    }
    return { clusterId: this.clusterId, revision: this.revision, chunks: chunks(), close: () => undefined };
  }
}

export class MemoryLocation implements BackupStorage {
  readonly files = new Map<string, Uint8Array>();
  readonly requests = { list: 0, read: 0, put: 0, remove: 0 };
  /** Asked at each request. `lost` carries it out, and then fails. */
  fault: () => "down" | "lost" | undefined = () => undefined;

  named(kind: ListedFile["kind"]): readonly ListedFile[] {
    return [...this.files.keys()]
      .sort()
      .flatMap((file) => [parseFileName(file)].filter((name): name is ListedFile => name?.kind === kind));
  }

  locate(file: string): string {
    return `/backups/${file}`;
  }

  list({ prefix, after = "" }: NameRange = { prefix: "" }): Promise<readonly StoredFile[]> {
    return this.#request("list", () =>
      [...this.files].flatMap(([file, { length }]) =>
        file.startsWith(prefix) && file > after ? [{ file, bytes: length }] : [],
      ),
    );
  }

  async listUnfinished(): Promise<[]> {
    return [];
  }

  async *read(file: string): Chunks {
    const bytes = await this.#request("read", () => this.files.get(file));
    if (bytes === undefined) throw new AppError("backup.not-found", `${file} does not exist`);
    yield bytes;
  }

  async put(file: string, contents: Uint8Array): Promise<void> {
    await this.#request("put", () => this.files.set(file, contents));
  }

  async write(file: string, contents: Chunks, verify: (stored: Chunks) => Promise<unknown>): Promise<void> {
    await this.put(file, Buffer.concat(await Array.fromAsync(contents)));
    await verify(this.read(file));
  }

  async remove(file: string): Promise<void> {
    await this.#request("remove", () => this.files.delete(file));
  }

  async #request<T>(kind: keyof MemoryLocation["requests"], run: () => T): Promise<T> {
    this.requests[kind]++;
    const fault = this.fault();
    const result = fault === "down" ? undefined : run();
    if (fault !== undefined) throw new AppError("backup.bucket-unreachable", "cannot reach the bucket");
    return result as T;
  }
}

/** It has no timers. */
export class SteppedClock implements Clock {
  nowMs = 0;
  /** Of the wall clock. */
  errorMs = 0;
  readonly monoMs = (): number => this.nowMs;
  readonly wallMs = (): number => 1_800_000_000_000 + this.nowMs + this.errorMs;
  readonly after = (): never => this.soon();
  readonly soon = (): never => {
    throw new Error("a step must not wait");
  };
}

export function repositoryAt(location: BackupStorage, passphrase = "secret"): Repository {
  return new Repository(location, new Keyring(passphrase, scryptCost.min));
}

export type Restored = Omit<FetchedPoint, "snapshotFile"> & {
  readonly state: State;
  readonly history: readonly number[];
};

/** Without `files`, it lists the location itself. */
export async function restore(
  location: BackupStorage,
  moment: Moment = { kind: "latest" },
  timeline?: string,
  files?: readonly ListedFile[],
): Promise<Restored> {
  const scratch = mkdtempSync(join(tmpdir(), "keelson-continuous-"));
  try {
    const repository = repositoryAt(location);
    const fetched = await fetchPoint(repository, files ?? (await repository.list()), {
      moment,
      timeline,
      skipHistory: false,
      scratch,
    });
    const { point, snapshotFile } = fetched;
    const base = JSON.parse(readFileSync(snapshotFile).subarray(0, -32).toString()) as State;
    const state = applied(base, (await Array.fromAsync(point.revisions(point.baseRevision))).flat());
    const history = (await Array.fromAsync(point.revisions(point.historyAfter))).flat().map(({ revision }) => revision);
    return { ...fetched, state, history };
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

function applied(state: State, revisions: readonly { readonly events: readonly mvccpb.Event[] }[]): State {
  const keys = new Map(Object.entries(state));
  for (const kv of revisions.flatMap(({ events }) => events.flatMap((event) => event.kv ?? []))) {
    if (kv.version === 0) keys.delete(text(kv.key));
    else keys.set(text(kv.key), text(kv.value));
  }
  return Object.fromEntries(keys);
}
