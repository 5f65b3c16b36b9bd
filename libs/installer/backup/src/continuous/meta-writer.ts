// Writes a shipper's meta files: whenever it resumes, and when the users, tags, keys or the timeline's record change.
import { createHash } from "node:crypto";
import type { Clock } from "@keelson/ports";
import { storepb } from "@keelson/wire";
import type { BackupManifest } from "../manifest.ts";
import type { ClockJump, Meta, TimelineRecord } from "./headers.ts";
import { isSameJump, KnownJumps } from "./known-jumps.ts";
import { clockJumpsMax, manifestEveryMs } from "./limits.ts";
import { readTimeline } from "./lineage.ts";
import { kindPrefix, timelineKey, withFile } from "./names.ts";
import type { Repository } from "./repository.ts";
import type { Position, Resumption } from "./resume.ts";
import type { StoreLog } from "./store-log.ts";
import { timelineOf } from "./timelines.ts";

export type MetaWriterOptions = {
  readonly repository: Repository;
  readonly log: StoreLog;
  readonly clock: Clock;
  /** How far back a restore can go. */
  readonly keepMs: number;
  /** The cluster's settings and keys as they are now. Only machines have them. */
  readonly manifest?: (() => Promise<BackupManifest>) | undefined;
};

/** A meta file's contents, as this release writes them. */
export type FullMeta = Meta & { readonly record: TimelineRecord };

/** The meta file that this shipper wrote last. */
export type WrittenMeta = { readonly file: string; readonly meta: FullMeta; readonly authVersion: string };

export class MetaWriter {
  readonly #options: MetaWriterOptions;
  readonly #knownJumps = new KnownJumps();
  #written: WrittenMeta | undefined;
  #manifestCheckedAtMs = -Infinity;
  #isStale = false;
  #replaces: TimelineRecord["replaces"] = {};
  /**
   * Other timelines claim to succeed this one up to this sequence number, and only a higher one shows that it goes on. It is
   * above the last one written if they counted a damaged meta file.
   */
  #replacedAtSequence = 0;
  #unwrittenJumps: readonly ClockJump[] = [];

  constructor(options: MetaWriterOptions) {
    this.#options = options;
  }

  /** Undefined until one was written since the shipper resumed. */
  get written(): WrittenMeta | undefined {
    return this.#written;
  }

  get hasUnwrittenJump(): boolean {
    return this.#unwrittenJumps.length > 0;
  }

  /** The shipper has resumed, in a timeline that succeeds those in `replaces`. */
  restart({ replaces, found, position, gapAfter }: Resumption): void {
    this.#written = undefined;
    this.#replaces = replaces;
    const claims = found.map(({ record }) => record?.replaces[timelineKey(position)]?.sequence ?? 0);
    this.#replacedAtSequence = Math.max(0, ...claims);
    // The next meta file states the jumps whose record the location has lost.
    const isContinued = position.timeMs > 0 || gapAfter !== undefined;
    const lost = this.#knownJumps.reconcile(found, isContinued ? position : undefined);
    this.#unwrittenJumps = withJumps(lost, this.#unwrittenJumps);
  }

  /** Makes `isDue` true. */
  markStale(): void {
    this.#isStale = true;
  }

  noteJump(jump: ClockJump): void {
    this.#unwrittenJumps = [...this.#unwrittenJumps, jump].slice(-clockJumpsMax);
  }

  /** Whether the last meta file is outdated. `answer` is the store's latest. */
  async isDue({ auth, lineage }: storepb.ReadLogResponse): Promise<boolean> {
    const written = this.#written;
    if (written === undefined || this.#isStale || written.authVersion !== authVersionOf(auth)) return true;
    if (lineage !== undefined && lineage.id !== written.meta.record.storeId) return true;
    const nowMs = this.#options.clock.monoMs();
    if (nowMs - this.#manifestCheckedAtMs < manifestEveryMs) return false;
    if (await this.hasNewKeys()) return true;
    this.#manifestCheckedAtMs = nowMs;
    return false;
  }

  /** Whether the cluster's settings or keys have changed since the last meta file. */
  async hasNewKeys(): Promise<boolean> {
    const written = this.#written;
    return (
      written !== undefined &&
      manifestVersionOf(written.meta.manifest) !== manifestVersionOf(await this.#options.manifest?.())
    );
  }

  /** `name.timeMs` is a time at which the store had no revision after the position. */
  async write(
    position: Position,
    name: { readonly writer: string; readonly timeMs: number },
    gapAfter?: number,
  ): Promise<void> {
    const { repository, clock } = this.#options;
    const jumps = this.#unwrittenJumps;
    const { meta: present, taken } = await this.#describe(position);
    const sequence = Math.max(present.record.sequence, this.#replacedAtSequence) + 1;
    const meta = { ...present, gapAfter, record: { ...present.record, sequence } };
    const range = { first: position.revision, last: position.revision };
    let listed = withFile({ ...position, kind: "meta", ...range, ...name });
    while (taken.has(listed.file)) listed = withFile({ ...listed, timeMs: listed.timeMs + 1 });
    await repository.putMeta(listed, meta);
    this.#knownJumps.add(position, meta.record.clockJumps);
    this.#isStale = false;
    this.#unwrittenJumps = this.#unwrittenJumps.filter((jump) => !jumps.includes(jump));
    this.#manifestCheckedAtMs = clock.monoMs();
    const auth = storepb.AuthDump.decode(Buffer.from(meta.auth, "base64"));
    this.#written = { file: listed.file, meta, authVersion: authVersionOf(auth) };
  }

  /** The header of a base at `position`. */
  async headerOfBase(position: Position): Promise<Meta> {
    return (await this.#describe(position)).meta;
  }

  /** Other shippers of the store write meta files too, so the record goes on from the newest at the location. */
  async #describe(position: Position): Promise<{ readonly meta: FullMeta; readonly taken: ReadonlySet<string> }> {
    const { repository, log, keepMs } = this.#options;
    const [{ lineage }, dump, tags, manifest, metas] = await Promise.all([
      log.read({}),
      log.auth(),
      log.tags(),
      this.#options.manifest?.(),
      repository.list({ prefix: kindPrefix(position, "meta") }),
    ]);
    const bases = metas.length > 0 ? [] : await repository.list({ prefix: kindPrefix(position, "base") });
    const { record: stored } = await readTimeline(repository, timelineOf(position, [...metas, ...bases]));
    const own = this.#written?.meta.record;
    const previous = own !== undefined && own.sequence > (stored?.sequence ?? 0) ? own : stored;
    const auth = Buffer.from(storepb.AuthDump.encode(dump)).toString("base64");
    const record: TimelineRecord = {
      storeId: lineage?.id ?? previous?.storeId ?? "",
      ancestors: lineage?.ancestors ?? previous?.ancestors ?? [],
      sequence: previous?.sequence ?? 0,
      replaces: furthest(previous?.replaces ?? {}, this.#replaces),
      clockJumps: withJumps(previous?.clockJumps ?? [], this.#unwrittenJumps),
      keepMs,
      runIds: position.runIds,
      contentId: createHash("sha256").update(auth).update(manifestVersionOf(manifest)).digest("base64"),
    };
    const meta = { stateHash: position.stateHash, auth, tags, manifest, record };
    return { meta, taken: new Set(metas.map(({ file }) => file)) };
  }
}

function furthest(a: TimelineRecord["replaces"], b: TimelineRecord["replaces"]): TimelineRecord["replaces"] {
  const entries = [...Object.entries(a), ...Object.entries(b)];
  return Object.fromEntries(entries.sort(([, x], [, y]) => x.sequence - y.sequence || x.revision - y.revision));
}

/** Another shipper with the same clock, or an upload that seemed to fail, may have recorded a jump already. */
function withJumps(recorded: readonly ClockJump[], added: readonly ClockJump[]): readonly ClockJump[] {
  const fresh = added.filter((jump) => !recorded.some((other) => isSameJump(other, jump)));
  const earlier = fresh.filter(({ revision }) => revision === 0);
  return [...earlier, ...recorded, ...fresh.filter(({ revision }) => revision > 0)].slice(-clockJumpsMax);
}

function authVersionOf(auth: storepb.AuthMeta | undefined): string {
  return `${auth?.enabled} ${auth?.revision}`;
}

function manifestVersionOf(manifest: BackupManifest | undefined): string {
  return JSON.stringify({ ...manifest, createdAt: "" });
}
