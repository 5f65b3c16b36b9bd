// The cheap form of `keelson backup verify`, which a running backup does after each round of maintenance. It follows the
// hashes from the newest base through each new segment, reads a few older files again, and tries the cluster's keys on a
// sample of the Secrets. It restores nothing.
import { AppError, byteString } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { type mvccpb, secretsPrefix } from "@keelson/wire";
import type { BackupManifest } from "../manifest.ts";
import { hashAt, hashesAgree } from "./chain.ts";
import { rereadLimits, sampledSecretsMax } from "./limits.ts";
import type { ListedFile } from "./names.ts";
import { decodePart } from "./parts.ts";
import { isUnusable, type ReadSegment, type Repository, unlessAbsent } from "./repository.ts";
import { filesOf, segmentsWith, type Timeline } from "./timelines.ts";

export type SelfCheckOptions = {
  readonly repository: Repository;
  readonly clock: Clock;
  /** Resolves with the reasons why a cluster with this manifest would not start, or could not read these entries. */
  readonly checkCluster?:
    | ((manifest: BackupManifest, entries: readonly mvccpb.KeyValue[]) => Promise<readonly string[]>)
    | undefined;
  readonly onUnusable: (file: ListedFile, error: AppError) => void;
};

export type CheckResult = {
  /** The revision of the base, and the last that the segments after it lead to. */
  readonly from: number;
  readonly to: number;
  /** False if one of the files is a legacy file, without a proof. */
  readonly isProved: boolean;
  readonly problems: readonly string[];
  /** Monotonic. */
  readonly atMs: number;
};

/** How far the segments after a base have been followed. */
type Followed = { readonly base: ListedFile; revision: number; stateHash: number; isProved: boolean };

export class SelfCheck {
  readonly #options: SelfCheckOptions;
  #followed: Followed | undefined;
  /** The current versions of some Secrets that were written since the base. */
  readonly #secrets = new Map<string, mvccpb.KeyValue>();
  /** The last file that was read again. The next round goes on with the name after it. */
  #reread = "";
  /** A large file is read when enough has been saved up for it. */
  #rereadCreditBytes = 0;
  /** Undefined until a base has been read, and after an unusable file was found. */
  result: CheckResult | undefined;

  constructor(options: SelfCheckOptions) {
    this.#options = options;
  }

  /** `timeline` has only the files that are not known to be unusable. Throws errors of the location. */
  async run(timeline: Timeline, manifest: BackupManifest | undefined): Promise<void> {
    const { clock, checkCluster } = this.#options;
    const followed = (await this.#rereadSome(timeline)) ? await this.#follow(timeline) : undefined;
    if (followed === undefined) {
      this.result = undefined;
      return;
    }
    const problems = manifest && (await checkCluster?.(manifest, [...this.#secrets.values()]));
    const { base, revision, isProved } = followed;
    this.result = { from: base.last, to: revision, isProved, problems: problems ?? [], atMs: clock.monoMs() };
  }

  /** Undefined if a file cannot be read. */
  async #follow({ bases, segments }: Timeline): Promise<Followed | undefined> {
    const { repository } = this.#options;
    const base = bases.at(-1);
    if (base === undefined) return undefined;
    if (this.#followed?.base.file !== base.file) {
      const read = await this.#attempt(base, async () => ({ header: await repository.readBase(base) }));
      if (read === undefined) return undefined;
      const { header } = read;
      this.#followed = { base, revision: base.last, stateHash: header?.stateHash ?? 0, isProved: header !== undefined };
      this.#secrets.clear();
    }
    const followed = this.#followed;
    for (;;) {
      const [listed] = segmentsWith(followed.revision + 1, segments);
      if (listed === undefined) return followed;
      const segment = await this.#attempt(listed, () => this.#readNext(listed, followed));
      if (segment === undefined) return undefined;
      followed.revision = listed.last;
      followed.stateHash = segment.stateHash;
      followed.isProved &&= segment.proof !== undefined;
    }
  }

  async #readNext(listed: ListedFile, { revision: after, stateHash }: Followed): Promise<ReadSegment> {
    const { repository } = this.#options;
    const name = repository.locate(listed);
    const segment = { ...(await repository.readSegment(listed)), listed };
    if (!hashesAgree(stateHash, hashAt(segment, after)))
      throw new AppError("backup.foreign", `${name} is foreign: it is of another past than the files before it`);
    for (const part of segment.parts)
      for (const { revision, events } of decodePart(part, listed, name))
        if (revision > after) for (const { kv } of events) if (kv !== undefined) this.#sample(kv);
    return segment;
  }

  #sample(kv: mvccpb.KeyValue): void {
    const key = byteString(kv.key);
    if (!key.startsWith(secretsPrefix)) return;
    this.#secrets.delete(key);
    // The copy lets go of the segment's buffer.
    if (kv.version > 0 && this.#secrets.size < sampledSecretsMax)
      this.#secrets.set(key, { ...kv, key: Uint8Array.from(kv.key), value: Uint8Array.from(kv.value) });
  }

  /** Takes the files that a restore of the latest state needs in turn. Resolves with false if one is unusable. */
  async #rereadSome(timeline: Timeline): Promise<boolean> {
    const { repository } = this.#options;
    const followed = this.#followed;
    if (followed === undefined) return true;
    const { base, revision } = followed;
    const needed = filesOf(timeline)
      .filter(({ file, kind, last }) => (kind === "base" ? file === base.file : last >= base.last && last <= revision))
      .sort((a, b) => (a.file < b.file ? -1 : 1));
    const inTurn = [...needed.filter(({ file }) => file > this.#reread), ...needed].slice(0, needed.length);
    this.#rereadCreditBytes += rereadLimits.bytesPerRound;
    for (const listed of inTurn) {
      const bytes = Math.max(listed.bytes ?? 0, rereadLimits.fileBytesMin);
      if (bytes > this.#rereadCreditBytes) return true;
      this.#rereadCreditBytes -= bytes;
      this.#reread = listed.file;
      const read = async (): Promise<true> => {
        if (listed.kind === "base") await repository.readBase(listed);
        else await (listed.kind === "meta" ? repository.readMeta(listed) : repository.readSegment(listed));
        return true;
      };
      if ((await this.#attempt(listed, read)) === undefined) return false;
    }
    this.#rereadCreditBytes = 0;
    return true;
  }

  /** Undefined if the file is unusable, or another shipper has merged it. */
  async #attempt<T>(listed: ListedFile, read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await read();
    } catch (error) {
      if (isUnusable(error)) this.#options.onUnusable(listed, error);
      return unlessAbsent(error);
    }
  }
}
