// Copies the store's log to a location, one segment at a time. It keeps nothing that it cannot find again at the
// location, so it may be killed at any moment, and any number of shippers may run at once.
import type { ArchivedRevision } from "@keelson/archive";
import { byteString } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { holdsPrefix, type mvccpb, storepb } from "@keelson/wire";
import type { BackupManifest } from "../manifest.ts";
import { heartbeatDelayMs, manifestEveryMs, readBytesMax } from "./limits.ts";
import { withFile } from "./names.ts";
import { encodePart } from "./parts.ts";
import type { Repository } from "./repository.ts";
import { continues, type Position, resume } from "./resume.ts";
import { RevisionTimes } from "./revision-times.ts";
import { Standby } from "./standby.ts";
import type { StoreLog } from "./store-log.ts";

export type ShipperOptions = {
  readonly repository: Repository;
  readonly log: StoreLog;
  readonly clock: Clock;
  /** Seven random hexadecimal digits. */
  readonly id: string;
  /** The cluster's settings and keys as they are now. Only machines have them. */
  readonly manifest?: (() => Promise<BackupManifest>) | undefined;
  /** Set where every member of the store has a shipper that reads from it alone, and all write to one location. */
  readonly mayStandBy: boolean;
  readonly delaysHeartbeats: boolean;
  /** Reports what an operator should know, such as a gap. */
  readonly onNotice: (text: string) => void;
};

/** The meta file that this shipper wrote last, and what it was made from. */
type WrittenMeta = { readonly file: string; readonly auth: string; readonly manifest: string; checkedAtMs: number };

const heartbeatPrefixes = [
  "/registry/leases/kube-node-lease/",
  "/registry/leases/kube-system/",
  "/registry/masterleases/",
];

export class Shipper {
  readonly #options: ShipperOptions;
  readonly #standby: Standby | undefined;
  #times = new RevisionTimes();
  #position: Position | undefined;
  #meta: WrittenMeta | undefined;
  #areTagsStale = false;
  #isLeader = false;
  #shippedAtMs = -Infinity;
  #completeAtMs: number;
  /** Whether a restore can reach the position. */
  hasBase = false;
  isStandingBy = false;

  constructor(options: ShipperOptions) {
    this.#options = options;
    this.#standby = options.mayStandBy ? new Standby(options.repository) : undefined;
    this.#completeAtMs = options.clock.monoMs();
  }

  /** Undefined until the location has been read, and while another shipper does the work. */
  get position(): Position | undefined {
    return this.#position;
  }

  /** The last revision that is known to be at the location. */
  get revision(): number {
    return this.#position?.revision ?? this.#standby?.revision ?? 0;
  }

  /** The time since a restore could last have reached the store's newest revision. */
  get lagMs(): number {
    const completeAtMs = Math.max(this.#completeAtMs, this.#standby?.completeAtMs ?? -Infinity);
    return Math.round(this.#options.clock.monoMs() - completeAtMs);
  }

  /** For the names of its files. */
  get writer(): string {
    return `${this.#isLeader ? 0 : 1}${this.#options.id}`;
  }

  /** Makes the next step read the location again. */
  forgetPosition(): void {
    this.#position = undefined;
    this.#meta = undefined;
  }

  /**
   * Ships what the store has beyond the position, and resolves with whether more is waiting. With `isLast`, heartbeats
   * are not delayed. Calls must not overlap. After a rejection the next step goes on.
   */
  async step({ isLast = false } = {}): Promise<boolean> {
    const { log, clock } = this.#options;
    const position = this.#position;
    const askedAtMs = clock.monoMs();
    const answer = await log.read({
      after: position?.revision ?? 0,
      bytesMax: position === undefined ? 0 : readBytesMax,
      progress: { revision: this.revision, lagMs: this.lagMs, isOff: false },
    });
    this.#times.saw(answer.currentRevision, clock.wallMs());
    this.#isLeader = answer.isLeader;
    this.isStandingBy = (await this.#standby?.isNeeded(answer, this.writer, askedAtMs)) === false;
    if (this.isStandingBy) {
      this.forgetPosition();
      return false;
    }
    if (position === undefined) {
      await this.#resume(answer.clusterId);
      return true;
    }
    if (answer.isCompacted || !continues(answer, position)) {
      const isOnlyBehind =
        !answer.isCompacted && continues(await log.read({ after: position.revision, linearizable: true }), position);
      if (!isOnlyBehind) this.forgetPosition();
      return true;
    }
    const isCaughtUp = position.revision + answer.revisions.length >= answer.currentRevision;
    if (answer.revisions.length > 0 && (isLast || !isCaughtUp || !this.#mayWait(answer)))
      await this.#ship(position, answer);
    if (!isCaughtUp) return true;
    // A member without a leader may be cut off from later revisions.
    if (!answer.hasLeader) return false;
    await this.#refreshMeta(answer.auth);
    if (this.hasBase) this.#completeAtMs = askedAtMs;
    return false;
  }

  async #resume(clusterId: bigint): Promise<void> {
    const { repository, log, onNotice } = this.#options;
    const { position, hasBase, gapAfter } = await resume(repository, log, clusterId);
    const isNewStart = position.timeMs === 0;
    if (isNewStart) this.#times = new RevisionTimes();
    else this.#times.shipped(position.revision, position.timeMs);
    // No segment may follow a gap or begin a timeline before the meta file that says so.
    if (isNewStart) await this.#writeMeta(position, gapAfter);
    if (gapAfter !== undefined)
      onNotice(
        `the continuous backup lacks revisions ${gapAfter + 1} to ${position.revision}, which the store compacted before they could be copied; it goes on from a new base snapshot`,
      );
    this.#position = position;
    this.hasBase = hasBase;
  }

  #mayWait({ revisions }: storepb.ReadLogResponse): boolean {
    const { delaysHeartbeats, clock } = this.#options;
    if (!delaysHeartbeats || clock.monoMs() - this.#shippedAtMs >= heartbeatDelayMs) return false;
    return revisions.every(({ events }) => events.every(isHeartbeat));
  }

  async #ship(position: Position, answer: storepb.ReadLogResponse): Promise<void> {
    const { repository, clock } = this.#options;
    const times = this.#times.timesOf(answer.revisions, clock.wallMs());
    const revisions = answer.revisions.map((stored, i): ArchivedRevision => ({ ...stored, timeMs: times[i] ?? 0 }));
    const part = encodePart(revisions, position);
    const { first, last } = part;
    const timeMs = times.at(-1) ?? 0;
    await repository.putSegment(withFile({ ...position, kind: "log0", first, last, timeMs, writer: this.writer }), {
      stateHash: answer.lastHash,
      leases: Object.fromEntries(answer.leases.map(({ id, ttlSeconds }) => [String(id), ttlSeconds])),
      meta: this.#meta?.file ?? "",
      parts: [part],
    });
    this.#times.shipped(last, timeMs);
    this.#shippedAtMs = clock.monoMs();
    this.#areTagsStale ||= revisions.some(({ events }) => events.some((event) => keyOf(event).startsWith(holdsPrefix)));
    if (this.#position === position)
      this.#position = { ...position, revision: last, stateHash: answer.lastHash, timeMs };
  }

  async #refreshMeta(auth: storepb.AuthMeta | undefined): Promise<void> {
    const [position, written] = [this.#position, this.#meta];
    if (position === undefined) return;
    if (written !== undefined && written.auth === authVersion(auth) && !this.#areTagsStale) {
      const nowMs = this.#options.clock.monoMs();
      if (nowMs - written.checkedAtMs < manifestEveryMs) return;
      if (written.manifest === manifestVersion(await this.#options.manifest?.())) {
        written.checkedAtMs = nowMs;
        return;
      }
    }
    await this.#writeMeta(position, undefined);
  }

  async #writeMeta(position: Position, gapAfter: number | undefined): Promise<void> {
    const { repository, log, clock } = this.#options;
    const [auth, tags, manifest] = await Promise.all([log.auth(), log.tags(), this.#options.manifest?.()]);
    const { revision, stateHash } = position;
    const range = { first: revision, last: revision };
    const name = withFile({ ...position, kind: "meta", ...range, timeMs: clock.wallMs(), writer: this.writer });
    const encoded = Buffer.from(storepb.AuthDump.encode(auth)).toString("base64");
    await repository.putMeta(name, { stateHash, auth: encoded, tags, manifest, gapAfter });
    this.#areTagsStale = false;
    this.#meta = {
      file: name.file,
      auth: authVersion(auth),
      manifest: manifestVersion(manifest),
      checkedAtMs: clock.monoMs(),
    };
  }
}

function authVersion(auth: storepb.AuthMeta | undefined): string {
  return `${auth?.enabled} ${auth?.revision}`;
}

function manifestVersion(manifest: BackupManifest | undefined): string {
  return JSON.stringify({ ...manifest, createdAt: "" });
}

/** The renewal of a lease of the cluster's own components, which they repeat within seconds of a restore. */
function isHeartbeat(event: mvccpb.Event): boolean {
  return (event.kv?.version ?? 0) > 1 && heartbeatPrefixes.some((prefix) => keyOf(event).startsWith(prefix));
}

function keyOf({ kv }: mvccpb.Event): string {
  return kv === undefined ? "" : byteString(kv.key);
}
