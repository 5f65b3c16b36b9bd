// This member's identity. The flags determine it at the first start, and the data directory afterwards.
import { AppError } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { type ClusterDescription, hasValidChecksum, isDamagedJson } from "@keelson/replication";
import {
  firstIdentity,
  identityFile,
  identityVersion,
  membersAtJoin,
  type StoreIdentity,
  writeIdentity,
} from "./member/store-identity.ts";
import type { StoreConfig } from "./config.ts";
import { readFields } from "./read-fields.ts";
import { notAlone, unlessSilent } from "./recovery/survivors.ts";

/** Asks the member at a peer URL for the membership. Rejects with AppError when it is unreachable. */
type DescribeCluster = (peerUrl: string) => Promise<ClusterDescription>;

/**
 * Reads or writes the directory's identity. Throws AppError `store.foreign-data` when the directory is another member's,
 * `store.identity-damaged` or `store.identity-missing`, `store.cannot-join` when the cluster to join does not know this member, and `store.not-alone` when
 * `--force-new-cluster` finds another member still running.
 */
export async function claimIdentity(
  disk: Disk,
  config: StoreConfig,
  describe: DescribeCluster,
): Promise<StoreIdentity> {
  const wanted = firstIdentity(config);
  const path = `${config.dataDir}/${identityFile}`;
  await disk.makeDirectory(config.dataDir);
  if (await disk.exists(path)) {
    const stored = await readIdentity(disk, path);
    await requireLogInWalDir(disk, config);
    if (config.forceNewCluster) {
      const identity = { ...wanted, ...stored, isForced: true };
      await requireAlone(config, stored.clusterId, describe);
      if (stored.isForced !== true) await writeIdentity(disk, path, identity);
      return identity;
    }
    // After a forced new cluster, the flags may list the old members or only this one.
    if (stored.isForced === true) return { ...wanted, ...stored };
    // Until there is a WAL, the members of a new cluster are known only from the flags.
    if (config.initialClusterState === "new") {
      const here = `the data directory ${config.dataDir}`;
      const hasLog = await holds(disk, config.walDir, ".wal");
      const isSameCluster = stored.clusterId === wanted.clusterId;
      if (!isSameCluster && !hasLog && stored.initialMembers === undefined)
        throw foreign(
          `${here} belongs to cluster ${hex(stored.clusterId)}; the flags describe cluster ${hex(wanted.clusterId)}`,
        );
      // Name and URLs are those of another member of this cluster, so the wrong volume is mounted.
      // A member that has returned under a new ID is none of the first members, and may have lost its WAL since.
      const isFirstMember = wanted.initialMembers.some(({ id }) => id === stored.memberId);
      const isOther = stored.name !== config.name || (isFirstMember && !hasLog && stored.initialMembers === undefined);
      if (isSameCluster && stored.memberId !== wanted.memberId && isOther)
        throw foreign(
          `${here} belongs to member ${hex(stored.memberId)}; the flags describe member ${hex(wanted.memberId)}`,
        );
    }
    return { ...wanted, ...stored };
  }
  if (config.takesOver === true)
    throw new AppError("store.cannot-take-over", `--take-over: there is no replica's data in ${config.dataDir}`);
  await requireEmpty(disk, config);
  const identity = config.initialClusterState === "existing" ? await joinCluster(config, describe) : wanted;
  if (identity.initialMembers.every(({ id }) => id !== identity.memberId)) {
    const urls = config.advertisePeerUrls.join(",");
    throw foreign(`--initial-cluster has no member with the peer URLs ${urls}, and the data directory is empty`);
  }
  await writeIdentity(disk, path, identity);
  return identity;
}

/** This checks the members that the flags name. `recovery/recover.ts` checks those of the log. */
async function requireAlone(config: StoreConfig, clusterId: bigint, describe: DescribeCluster): Promise<void> {
  const urls = otherPeerUrls(config);
  const answers = await Promise.all(urls.map((url) => describe(url).catch(unlessSilent)));
  const url = urls.find((_, i) => answers[i]?.clusterId === clusterId);
  if (url !== undefined) throw notAlone(url);
}

function otherPeerUrls({ initialCluster, advertisePeerUrls }: StoreConfig): string[] {
  return initialCluster.flatMap(({ peerUrls }) => peerUrls).filter((url) => !advertisePeerUrls.includes(url));
}

async function holds(disk: Disk, directory: string, ending: string): Promise<boolean> {
  return (await disk.exists(directory)) && (await disk.list(directory)).some((name) => name.endsWith(ending));
}

/** A restore or an import that was not given the store's `--wal-dir` has written the log to its default place. */
async function requireLogInWalDir(disk: Disk, { dataDir, walDir }: StoreConfig): Promise<void> {
  const usual = `${dataDir}/wal`;
  if ((await holds(disk, walDir, ".wal")) || !(await holds(disk, usual, ".wal"))) return;
  throw foreign(
    `--wal-dir ${walDir} has no write-ahead log, but ${usual} has one: move its files there, or leave --wal-dir out`,
  );
}

/** True if a member has never stored anything here, or has lost all of it. */
export async function isEmptyDirectory(disk: Disk, config: StoreConfig): Promise<boolean> {
  return !(await disk.exists(`${config.dataDir}/${identityFile}`)) && !(await hasData(disk, config));
}

async function hasData(disk: Disk, { dataDir, walDir }: StoreConfig): Promise<boolean> {
  return (await holds(disk, `${dataDir}/data`, ".mdb")) || (await holds(disk, walDir, ".wal"));
}

/** A start writes the identity first and a restore writes it last, so data without one is incomplete. */
async function requireEmpty(disk: Disk, config: StoreConfig): Promise<void> {
  if (!(await hasData(disk, config))) return;
  const problem = `the data directory ${config.dataDir} is incomplete: it has data, but no ${identityFile}`;
  throw new AppError("store.identity-missing", problem);
}

/** Attempts before giving up. A lagging member may not know of the new one yet. */
const joinRoundsMax = 10;

/** Joins with the id that the cluster assigned to these peer URLs, and with its current members. */
async function joinCluster(config: StoreConfig, describe: DescribeCluster): Promise<StoreIdentity> {
  let problem = "--initial-cluster names no other member";
  for (let round = 0; round < joinRoundsMax; round++) {
    for (const url of otherPeerUrls(config)) {
      try {
        const { clusterId: cluster, mark, met } = await describe(url);
        if (mark.conf.votersOutgoing.length > 0) {
          problem = "a membership change is in progress";
          continue;
        }
        const self = mark.members.find((member) => sameUrls(member.peerUrls, config.advertisePeerUrls));
        if (self !== undefined && self.name === "" && !met.some(({ id }) => id === self.id)) {
          const { members, confIndex } = mark;
          const { name } = config;
          return { clusterId: cluster, memberId: self.id, name, initialMembers: members, initialConfIndex: confIndex };
        }
        problem =
          self === undefined
            ? `the cluster has no member with the peer URLs ${config.advertisePeerUrls.join(",")}: add it first`
            : `member ${hex(self.id)} has run before and its data are lost`;
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        problem = error.message;
      }
    }
  }
  throw new AppError("store.cannot-join", `cannot join the cluster: ${problem}`);
}

function sameUrls(a: readonly string[], b: readonly string[]): boolean {
  return [...a].sort().join() === [...b].sort().join();
}

/** Rejects a directory in a newer format with AppError `store.newer-data`. Changes nothing. */
export async function requireKnownFormat(disk: Disk, dataDir: string): Promise<void> {
  const fields = await readFields(disk, `${dataDir}/${identityFile}`);
  const { version } = fields;
  if (typeof version !== "number" || version <= identityVersion) return;
  // Only a flipped bit is taken for damage. A later release's files must never be repaired by this one.
  const hasWrongChecksum = fields["checksum"] !== undefined && !hasValidChecksum(fields);
  if (hasWrongChecksum && Number.isInteger(Math.log2(version ^ identityVersion))) return;
  const text = `the data directory ${dataDir} has format ${version}, this version reads up to format ${identityVersion}: start the version that wrote it, or a later one`;
  throw new AppError("store.newer-data", text);
}

type StoredIdentity = Pick<StoreIdentity, "clusterId" | "memberId"> & Partial<StoreIdentity>;

/** Reads the identity file. A joined member's also holds the membership at the join, needed until it has a WAL. */
export async function readIdentity(disk: Disk, path: string): Promise<StoredIdentity> {
  const fields = await readFields(disk, path);
  const { clusterId, memberId, name, forced, joined } = fields;
  const damaged = new AppError(
    "store.identity-damaged",
    `${path} is damaged, or is not an identity file of this store`,
  );
  if (isDamagedJson(fields, ["version", "clusterId", "memberId", "name", "forced", "joined"])) throw damaged;
  const atJoin = joined === undefined ? {} : membersAtJoin(joined);
  if (!isHex(clusterId) || !isHex(memberId) || atJoin === undefined) throw damaged;
  const ids = { clusterId: BigInt(`0x${clusterId}`), memberId: BigInt(`0x${memberId}`) };
  return { ...ids, ...(typeof name === "string" && { name }), ...(forced === true && { isForced: true }), ...atJoin };
}

function isHex(field: unknown): field is string {
  return typeof field === "string" && /^[0-9a-f]{16}$/.test(field);
}

function hex(id: bigint): string {
  return id.toString(16).padStart(16, "0");
}

function foreign(problem: string): AppError {
  return new AppError("store.foreign-data", problem);
}
