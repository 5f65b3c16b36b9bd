// A record of a member's peers, kept outside its data directory so that it outlives a wipe.
//
// The flags of a store's first member name only itself, however the store has grown. With an empty directory they say to
// found a new, empty store. The record says whom to ask first. Members that have joined write one too, which lets the first
// member see that a whole cluster on its own host was deleted.
import { AppError, fnv64, utf8 } from "@keelson/base";
import type { Disk, Logger, Scope } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";
import { checkedJson, hasValidChecksum, hexId, type RaftGroup, type RaftStatus } from "@keelson/replication";
import type { StoreConfig } from "../config.ts";
import { identityFile } from "../member/store-identity.ts";
import { readFields } from "../read-fields.ts";
import { membershipRecordsMax } from "./limits.ts";

/** Both paths are absolute. */
export type RecordPlace = { readonly directory: string; readonly dataDir: string };

type Host = { readonly disk: Disk; readonly logger: Logger };
type Urls = readonly string[];

type Fields = {
  readonly dataDir: string;
  readonly clusterId: string;
  readonly peerUrls: Urls;
  /** The peer URLs of each other member that has started. */
  readonly peers: readonly Urls[];
};

export class MembershipRecord {
  readonly path: string;
  readonly #disk: Disk;
  readonly #logger: Logger;
  readonly #place: RecordPlace;
  readonly #peerUrls: Urls;

  /** Undefined if the flags or a file of addresses name the peers for good, or if a wipe would take the record too. */
  static of(
    config: StoreConfig,
    { place, ...host }: Host & { readonly place: RecordPlace | undefined },
  ): MembershipRecord | undefined {
    const isStatic = config.initialClusterState === "new" && config.initialCluster.length > 1;
    if (place === undefined || isStatic || config.peerAddressesFile !== undefined) return undefined;
    return place.directory.startsWith(`${place.dataDir}/`) ? undefined : new MembershipRecord(config, place, host);
  }

  private constructor({ advertisePeerUrls, token }: StoreConfig, place: RecordPlace, { disk, logger }: Host) {
    this.#disk = disk;
    this.#logger = logger;
    this.#place = place;
    this.#peerUrls = advertisePeerUrls;
    const key = JSON.stringify([place.dataDir, advertisePeerUrls.toSorted(), token]);
    this.path = `${place.directory}/${hexId(fnv64(utf8(key)))}.json`;
  }

  /** The URLs of each recorded peer that may still have its data. That of a peer on this host can be seen to be gone. */
  async peersWithData(): Promise<readonly Urls[]> {
    const own = await this.#read(this.path);
    if (own === undefined) return [];
    const local = (await this.#readAll()).filter(({ fields }) => fields?.clusterId === own.clusterId);
    return own.peers.filter((urls) => {
      const records = local.filter(({ fields }) => fields?.peerUrls.some((url) => urls.includes(url)));
      return records.length === 0 || records.some(({ hasData }) => hasData);
    });
  }

  /** Follows the membership until the scope stops. A member without a writable place for the record still runs. */
  keep(group: Pick<RaftGroup, "status" | "onStatus">, scope: Scope): void {
    let changed = Promise.withResolvers<void>();
    scope.onStop(group.onStatus(() => changed.resolve()));
    scope.onStop(() => changed.resolve());
    scope.run("membership-record", async () => {
      for (let written: string | undefined; !scope.stopped; await changed.promise) {
        changed = Promise.withResolvers();
        const text = this.#textFor(group.status());
        if (text === written) continue;
        written = text;
        await this.#write(text).catch((cause: unknown) => {
          if (!(cause instanceof AppError)) throw cause;
          if (text === "") return;
          const advice = "set XDG_STATE_HOME to a writable directory outside the data directory";
          this.#logger.log("warn", "cannot record this member's peers", { cause, do: advice });
        });
      }
    });
  }

  /** Empty while the member is alone. */
  #textFor({ clusterId, memberId, members }: RaftStatus): string {
    const peers = members.flatMap(({ id, name, peerUrls }) => (id === memberId || name === "" ? [] : [peerUrls]));
    const fields = { dataDir: this.#place.dataDir, clusterId: hexId(clusterId), peerUrls: this.#peerUrls, peers };
    return peers.length === 0 ? "" : checkedJson(fields satisfies Fields);
  }

  async #write(text: string): Promise<void> {
    const disk = this.#disk;
    const { directory } = this.#place;
    if (text === "") return (await disk.exists(this.path)) ? disk.remove(this.path) : undefined;
    await disk.makeDirectory(directory);
    await writeAtomically(disk, { path: this.path, text });
    if ((await disk.list(directory)).length <= membershipRecordsMax) return;
    for (const { path, hasData } of await this.#readAll()) if (!hasData) await disk.remove(path);
  }

  async #readAll(): Promise<{ path: string; fields: Fields | undefined; hasData: boolean }[]> {
    const { directory } = this.#place;
    const records = [];
    for (const name of await this.#disk.list(directory)) {
      if (!name.endsWith(".json")) continue;
      const path = `${directory}/${name}`;
      const fields = await this.#read(path);
      const hasData = fields !== undefined && (await this.#disk.exists(`${fields.dataDir}/${identityFile}`));
      records.push({ path, fields, hasData });
    }
    return records;
  }

  /** Undefined if it is missing, unreadable or damaged. */
  async #read(path: string): Promise<Fields | undefined> {
    try {
      const fields = await readFields(this.#disk, path);
      return hasValidChecksum(fields) ? (fields as Fields) : undefined;
    } catch (error) {
      if (error instanceof AppError) return undefined;
      throw error;
    }
  }
}
