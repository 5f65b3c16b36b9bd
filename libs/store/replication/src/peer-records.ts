// Records the incarnation (data directory id) of each peer in `peers.json`, beside the WAL. A member that returns under
// its old id with an empty directory has forgotten its votes and acknowledgements and must not count again. So a peer's
// incarnation is made durable before its first message is processed, and a different one later means lost data. The
// file also holds this member's incarnation and the peer URLs that it last published.
import { AppError, strictText } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";
import { hexId, type MemberId } from "./member.ts";
import { peersKnownMax } from "./limits.ts";
import type { MetPeer } from "./peer-transport.ts";
import { readFile } from "./wal-files.ts";

const fileName = "peers.json";

/** Throws AppError `raft.peers-damaged` when the file exists but cannot be parsed. */
export async function openPeerRecords(disk: Disk, directory: string): Promise<PeerRecords> {
  const path = `${directory}/${fileName}`;
  const empty: Content = { own: undefined, publishedUrls: undefined, known: new Map() };
  const content = (await disk.exists(path)) ? parse(strictText(await readFile(disk, path)) ?? "", path) : empty;
  return new PeerRecords(content, (text) => writeAtomically(disk, { path, text }));
}

interface Content {
  own: bigint | undefined;
  publishedUrls: readonly string[] | undefined;
  readonly known: Map<MemberId, bigint>;
}

export class PeerRecords {
  readonly #content: Content;
  readonly #write: (text: string) => Promise<void>;
  #writing: Promise<void> = Promise.resolve();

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
    return [...this.#content.known].map(([id, incarnation]) => ({ id, incarnation }));
  }

  /** False when a different incarnation is recorded for the peer. Older versions send 0, which always passes. */
  isKnownAs(peer: MemberId, incarnation: bigint): boolean {
    const known = this.#content.known.get(peer);
    return known === undefined || incarnation === 0n || known === incarnation;
  }

  /** Like `isKnownAs`, but durably records a peer's first incarnation. Rejects when the write fails. */
  async meet(peer: MemberId, incarnation: bigint): Promise<boolean> {
    if (!this.isKnownAs(peer, incarnation)) return false;
    const { known } = this.#content;
    if (incarnation !== 0n && !known.has(peer)) {
      known.set(peer, incarnation);
      // Ids are never reused, so the oldest entries belong to members that left long ago.
      for (const id of [...known.keys()].slice(0, -peersKnownMax)) known.delete(id);
      await this.#save();
    }
    await this.#writing; // an earlier handshake of this peer may still be recording it
    return true;
  }

  /** Writes follow each other, and none follows one that has failed. */
  #save(): Promise<void> {
    this.#writing = this.#writing.then(() => this.#write(format(this.#content)));
    return this.#writing;
  }
}

function format({ own, publishedUrls, known }: Content): string {
  const peers = Object.fromEntries([...known].map(([id, incarnation]) => [hexId(id), hexId(incarnation)]));
  const json = { version: 1, own: own === undefined ? undefined : hexId(own), told: publishedUrls, peers };
  return `${JSON.stringify(json)}\n`;
}

function parse(json: string, path: string): Content {
  const damaged = (cause: unknown): AppError =>
    new AppError("raft.peers-damaged", `${path} is damaged; it may be removed if no member has lost its data`, {
      cause,
    });
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch (error) {
    throw damaged(error);
  }
  const fields = typeof value === "object" && value !== null ? value : {};
  const { own, peers, told } = fields as Record<"own" | "peers" | "told", unknown>;
  if (typeof peers !== "object" || peers === null) throw damaged(json);
  const idOf = (text: unknown): bigint => {
    if (typeof text !== "string" || !/^[0-9a-f]{16}$/.test(text)) throw damaged(json);
    return BigInt(`0x${text}`);
  };
  const known = new Map(Object.entries(peers).map(([id, incarnation]) => [idOf(id), idOf(incarnation)]));
  const publishedUrls = Array.isArray(told) ? told.map(String) : undefined;
  return { own: own === undefined ? undefined : idOf(own), publishedUrls, known };
}
