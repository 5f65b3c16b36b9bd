// Records the incarnation (data directory id) of each peer in `peers.json`, beside the WAL. A member that returns under
// its old id with an empty directory has forgotten its votes and acknowledgements and must not count again. So a peer's
// incarnation is made durable before its first message is processed, and a different one later means lost data. The
// file also holds this member's incarnation and the peer URLs that it last published.
import { AppError, strictText } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";
import type { MemberId } from "./member.ts";
import { peersKnownMax } from "./limits.ts";
import type { MetPeer } from "./peer-transport.ts";

const fileName = "peers.json";

/** Throws AppError `raft.peers-damaged` when the file exists but cannot be parsed. */
export async function openPeerRecords(disk: Disk, directory: string): Promise<PeerRecords> {
  const path = `${directory}/${fileName}`;
  const content = (await disk.exists(path))
    ? parse(await readAll(disk, path), path)
    : { own: undefined, publishedUrls: undefined, known: [] };
  return new PeerRecords({ disk, directory, ...content });
}

interface Content {
  readonly own: bigint | undefined;
  readonly publishedUrls: readonly string[] | undefined;
  readonly known: readonly (readonly [MemberId, bigint])[];
}

export class PeerRecords {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #known: Map<MemberId, bigint>;
  #own: bigint | undefined;
  #publishedUrls: readonly string[] | undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(parts: Content & { readonly disk: Disk; readonly directory: string }) {
    this.#disk = parts.disk;
    this.#directory = parts.directory;
    this.#own = parts.own;
    this.#publishedUrls = parts.publishedUrls;
    this.#known = new Map(parts.known);
  }

  /** This directory's incarnation as recorded here. The one in the WAL takes precedence (restore.ts). */
  get own(): bigint | undefined {
    return this.#own;
  }

  /** Stores a copy of the incarnation, because an older version may rewrite the WAL's marks without it. */
  async saveOwn(incarnation: bigint): Promise<void> {
    if (this.#own === incarnation) return;
    this.#own = incarnation;
    this.#writing = this.#writing.then(() => this.#write());
    await this.#writing;
  }

  /** The peer URLs that this member last published; undefined when none were recorded. */
  get publishedUrls(): readonly string[] | undefined {
    return this.#publishedUrls;
  }

  async savePublishedUrls(urls: readonly string[]): Promise<void> {
    this.#publishedUrls = urls;
    this.#writing = this.#writing.then(() => this.#write());
    await this.#writing;
  }

  /** The peers whose incarnations are recorded. */
  get met(): MetPeer[] {
    return [...this.#known].map(([id, incarnation]) => ({ id, incarnation }));
  }

  /** False when a different incarnation is recorded for the peer. Older versions send 0, which always passes. */
  isKnownAs(peer: MemberId, incarnation: bigint): boolean {
    const known = this.#known.get(peer);
    return known === undefined || incarnation === 0n || known === incarnation;
  }

  /** Like `isKnownAs`, but durably records a peer's first incarnation. Rejects when the write fails. */
  async meet(peer: MemberId, incarnation: bigint): Promise<boolean> {
    if (!this.isKnownAs(peer, incarnation)) return false;
    if (incarnation !== 0n && !this.#known.has(peer)) {
      this.#known.set(peer, incarnation);
      this.#forgetOldest();
      this.#writing = this.#writing.then(() => this.#write());
    }
    await this.#writing;
    return true;
  }

  /** Ids are never reused, so the oldest entries belong to members that left long ago. */
  #forgetOldest(): void {
    for (const id of this.#known.keys()) {
      if (this.#known.size <= peersKnownMax) return;
      this.#known.delete(id);
    }
  }

  async #write(): Promise<void> {
    const peers = Object.fromEntries([...this.#known].map(([id, incarnation]) => [hex(id), hex(incarnation)]));
    const own = this.#own === undefined ? {} : { own: hex(this.#own) };
    const told = this.#publishedUrls === undefined ? {} : { told: this.#publishedUrls };
    const json = JSON.stringify({ version: 1, ...own, ...told, peers });
    await writeAtomically(this.#disk, { path: `${this.#directory}/${fileName}`, text: `${json}\n` });
  }
}

async function readAll(disk: Disk, path: string): Promise<string> {
  const file = await disk.open(path);
  const bytes = await file.read(0, await file.size());
  await file.close();
  return strictText(bytes) ?? "";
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
    if (typeof text !== "string" || !isHex(text)) throw damaged(json);
    return BigInt(`0x${text}`);
  };
  const known = Object.entries(peers).map(([id, incarnation]) => [idOf(id), idOf(incarnation)] as const);
  const publishedUrls = Array.isArray(told) ? told.map(String) : undefined;
  return { own: own === undefined ? undefined : idOf(own), publishedUrls, known };
}

function isHex(text: string): boolean {
  return /^[0-9a-f]{16}$/.test(text);
}

function hex(id: bigint): string {
  return id.toString(16).padStart(16, "0");
}
