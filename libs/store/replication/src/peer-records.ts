// Records the incarnation (data directory id) of each peer in `peers.json`, beside the WAL. A member that returns under
// its old id with an empty directory has forgotten its votes and acknowledgements and must not count again. So a peer's
// incarnation is made durable before its first message is processed, and a different one later means lost data. The
// file also holds this member's incarnation and the peer URLs that it last published.
//
// A member cannot tell by itself that its directory is an older copy, or the mount point of a missing disk. So its peers
// also record how far it has applied the log, which may lag by seconds, and where its directories are mounted.
import { AppError, strictText } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";
import { checkedJson, isDamagedJson } from "./checked-json.ts";
import { hexId, type MemberId } from "./member.ts";
import { peersKnownMax } from "./limits.ts";
import type { MetPeer } from "./peer-transport.ts";
import { readFile } from "./wal-files.ts";

export const peerRecordsFile = "peers.json";

/** Throws AppError `raft.peers-damaged` when the file exists but is damaged. */
export async function openPeerRecords(disk: Disk, directory: string): Promise<PeerRecords> {
  const path = `${directory}/${peerRecordsFile}`;
  const empty: Content = { own: undefined, publishedUrls: undefined, known: new Map(), seen: new Map() };
  const content = (await disk.exists(path)) ? parse(strictText(await readFile(disk, path)) ?? "", path) : empty;
  return new PeerRecords(content, (text) => writeAtomically(disk, { path, text }));
}

interface Content {
  own: bigint | undefined;
  publishedUrls: readonly string[] | undefined;
  readonly known: Map<MemberId, bigint>;
  readonly seen: Map<MemberId, Seen>;
}

/** What a peer has last reported. */
type Seen = { readonly applied: number; readonly mountPoints: readonly string[] };

const nothingSeen: Seen = { applied: 0, mountPoints: [] };

export class PeerRecords {
  readonly #content: Content;
  readonly #write: (text: string) => Promise<void>;
  #writing: Promise<void> = Promise.resolve();
  #hasUnsavedReports = false;

  constructor(content: Content, write: (text: string) => Promise<void>) {
    this.#content = content;
    this.#write = write;
  }

  /** This directory's incarnation as recorded here. The one in the WAL takes precedence (restore.ts). */
  get own(): bigint | undefined {
    return this.#content.own;
  }

  /** Stores a copy of the incarnation, because an older version may rewrite the WAL's marks without it. */
  async saveOwn(incarnation: bigint): Promise<void> {
    if (this.#content.own === incarnation) return;
    this.#content.own = incarnation;
    await this.#save();
  }

  /** The peer URLs that this member last published; undefined when none were recorded. */
  get publishedUrls(): readonly string[] | undefined {
    return this.#content.publishedUrls;
  }

  async savePublishedUrls(urls: readonly string[]): Promise<void> {
    this.#content.publishedUrls = urls;
    await this.#save();
  }

  /** The peers whose incarnations are recorded. */
  get met(): MetPeer[] {
    return [...this.#content.known].map(([id, incarnation]) => ({
      id,
      incarnation,
      mountPoints: this.#seen(id).mountPoints,
    }));
  }

  /** False when a different incarnation is recorded for the peer. Older versions send 0, which always passes. */
  isKnownAs(peer: MemberId, incarnation: bigint): boolean {
    const known = this.#content.known.get(peer);
    return known === undefined || incarnation === 0n || known === incarnation;
  }

  /** Like `isKnownAs`, but durably records a peer's first incarnation. Rejects when the write fails. */
  async meet(peer: MemberId, incarnation: bigint): Promise<boolean> {
    if (!this.isKnownAs(peer, incarnation)) return false;
    const { known, seen } = this.#content;
    if (incarnation !== 0n && !known.has(peer)) {
      known.set(peer, incarnation);
      // Ids are never reused, so the oldest entries belong to members that left long ago.
      for (const id of [...known.keys()].slice(0, -peersKnownMax)) {
        known.delete(id);
        seen.delete(id);
      }
      await this.#save();
    }
    await this.#writing; // an earlier handshake of this peer may still be recording it
    return true;
  }

  /** The highest applied index that the peer has reported; 0 if none. */
  appliedBy(peer: MemberId): number {
    return this.#seen(peer).applied;
  }

  noteApplied(peer: MemberId, applied: number): void {
    if (applied <= this.appliedBy(peer)) return;
    this.#content.seen.set(peer, { ...this.#seen(peer), applied });
    this.#hasUnsavedReports = true;
  }

  /** Older versions send none. */
  noteMountPoints(peer: MemberId, mountPoints: readonly string[]): void {
    if (mountPoints.length === 0 || mountPoints.join() === this.#seen(peer).mountPoints.join()) return;
    this.#content.seen.set(peer, { ...this.#seen(peer), mountPoints });
    this.#hasUnsavedReports = true;
  }

  /** Saves what the peers have reported. No message depends on that, so after a failure the next call tries again. */
  saveReports(): Promise<void> {
    if (!this.#hasUnsavedReports) return this.#writing;
    this.#hasUnsavedReports = false;
    const failed = (error: unknown): void => {
      if (!(error instanceof AppError)) throw error;
      this.#hasUnsavedReports = true;
    };
    this.#writing = this.#writing.then(() => this.#write(format(this.#content)).catch(failed));
    return this.#writing;
  }

  #seen(peer: MemberId): Seen {
    return this.#content.seen.get(peer) ?? nothingSeen;
  }

  /** Writes follow each other, and none follows one that has failed. */
  #save(): Promise<void> {
    this.#writing = this.#writing.then(() => this.#write(format(this.#content)));
    return this.#writing;
  }
}

function format({ own, publishedUrls, known, seen }: Content): string {
  const peers = Object.fromEntries([...known].map(([id, incarnation]) => [hexId(id), hexId(incarnation)]));
  const reports = [...seen].map(([id, report]) => ({ id: hexId(id), ...report }));
  return checkedJson({
    version: 1,
    own: own === undefined ? undefined : hexId(own),
    told: publishedUrls,
    peers,
    reports,
  });
}

function parse(json: string, path: string): Content {
  const damaged = (cause: unknown): AppError =>
    new AppError("raft.peers-damaged", `${path} is damaged`, {
      cause,
    });
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch (error) {
    throw damaged(error);
  }
  const fields = typeof value === "object" && value !== null ? value : {};
  const names = ["version", "own", "peers", "told", "reports"] as const;
  const { own, peers, told, reports } = fields as Record<(typeof names)[number], unknown>;
  if (typeof peers !== "object" || peers === null || isDamagedJson({ ...fields }, names)) throw damaged(json);
  const idOf = (text: unknown): bigint => {
    if (typeof text !== "string" || !/^[0-9a-f]{16}$/.test(text)) throw damaged(json);
    return BigInt(`0x${text}`);
  };
  const known = new Map(Object.entries(peers).map(([id, incarnation]) => [idOf(id), idOf(incarnation)]));
  const publishedUrls = Array.isArray(told) ? told.map(String) : undefined;
  const stored = Array.isArray(reports) ? (reports as readonly (Seen & { readonly id: string })[]) : [];
  const seen = new Map(stored.map(({ id, ...report }) => [idOf(id), report]));
  return { own: own === undefined ? undefined : idOf(own), publishedUrls, known, seen };
}
