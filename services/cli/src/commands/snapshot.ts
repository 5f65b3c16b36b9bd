// `keelson store snapshot status|restore`: inspects a snapshot from `etcdctl snapshot save`, or creates a member's data
// directory from it. Neither needs a running store.
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { openLmdbStorage } from "@keelson/adapters/lmdb";
import { createNodeClock, createNodeDisk, createNodeSecrets, lastWrittenMs } from "@keelson/adapters/node";
import { createNodeTelemetry } from "@keelson/adapters/telemetry";
import { createZstd } from "@keelson/adapters/zstd";
import {
  backupSourceFlags,
  type FetchedSource,
  isArchiveFile,
  lateMemberOf,
  memberToken,
  restoredTagKeys,
} from "@keelson/backup";
import { AppError } from "@keelson/base";
import { firstIdentity, readBackupStatus, restoreBackup } from "@keelson/service-store/member";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import { parseInitialCluster, recoveryRevisionBump } from "@keelson/service-store";
import { usageError } from "../arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { claimNewDirectories } from "../new-member-directories.ts";
import { backupStatusText, type StatusForm, statusForms } from "../snapshot-status.ts";
import { describePoint, momentFlags, skipHistoryFlag, withBackup } from "../with-backup.ts";

const world = { disk: createNodeDisk(), secrets: createNodeSecrets() };

const statusFlags = {
  json: { kind: "bool", default: false, help: "print one JSON object" },
  "write-out": {
    kind: "string",
    default: "line",
    oneOf: statusForms,
    help: "output format of etcdutl snapshot status: simple, json or table",
  },
} as const satisfies FlagSpec;

export const snapshotStatusCommand: Command = {
  name: "store snapshot status",
  summary: "verify a Keelson or etcd snapshot and print its status",
  help: `keelson store snapshot status FILE: verify a snapshot and print its hash, revision, key count and size.\n\n${flagsHelp(statusFlags)}`,
  flags: statusFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(statusFlags, { argv, env: {} });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const status = await checkBackup(onlyFile(parsed.positional));
    const form = parsed.values["write-out"] as StatusForm;
    context.out(`${parsed.values.json ? JSON.stringify(status) : backupStatusText(status, form)}\n`);
    return 0;
  },
};

/** Shared by every command that restores a backup. */
export const skipHashCheckFlag = {
  "skip-hash-check": {
    kind: "bool",
    default: false,
    help: "accept a database without an integrity hash, such as member/snap/db from an etcd data directory",
  },
} as const satisfies FlagSpec;

/** Shared by every command that recovers a store. */
export const ignoreClockFlag = {
  "ignore-clock": {
    kind: "bool",
    default: false,
    help: "go on although the clock is behind the data; fencing tokens of another recovery may then be repeated",
  },
} as const satisfies FlagSpec;

const restoreFlags = {
  name: { kind: "string", default: "default", help: "name of the member" },
  "data-dir": {
    kind: "string",
    default: undefined,
    help: "data directory, which must be empty or absent (default <name>.etcd)",
  },
  "wal-dir": { kind: "string", default: undefined, help: "the member's --wal-dir, if it has one" },
  "initial-cluster": { kind: "list", default: [], help: "all members of the new cluster as name=peerURL,..." },
  "initial-cluster-token": {
    kind: "string",
    default: "etcd-cluster",
    help: "cluster token, which distinguishes clusters with the same peer URLs",
  },
  "initial-advertise-peer-urls": {
    kind: "list",
    default: ["http://localhost:2380"],
    help: "peer URLs of this member",
  },
  "bump-revision": {
    kind: "int",
    default: recoveryRevisionBump,
    min: 0,
    help: "increase the revision by this amount; without this flag, the store takes its first revision from the clock",
  },
  "mark-compacted": {
    kind: "bool",
    default: true,
    help: "mark earlier revisions as compacted, so that watchers relist",
  },
  ...ignoreClockFlag,
  ...skipHashCheckFlag,
  ...backupSourceFlags,
  ...momentFlags,
  ...skipHistoryFlag,
} as const satisfies FlagSpec;

export const snapshotRestoreCommand: Command = {
  name: "store snapshot restore",
  summary: "create a member's data directory from a snapshot",
  help: `keelson store snapshot restore FILE: create a member's data directory from a Keelson or etcd snapshot. Run it once per member of
the new cluster with the same file, then start the members with the same names, peer URLs and token.
FILE may also be an encrypted backup, or the directory or S3 prefix of a continuous one: give every member the same --to.

${flagsHelp(restoreFlags)}`,
  flags: restoreFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(restoreFlags, { argv, env: {} });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const { values } = parsed;
    const problems: string[] = [];
    const advertisePeerUrls = values["initial-advertise-peer-urls"];
    const given = parseInitialCluster(values["initial-cluster"], problems);
    const initialCluster = given.length > 0 ? given : [{ name: values.name, peerUrls: advertisePeerUrls }];
    const own = initialCluster.find(({ name }) => name === values.name)?.peerUrls ?? [];
    if ([...own].sort().join() !== [...advertisePeerUrls].sort().join())
      problems.push(`--initial-cluster must name ${values.name} with the URLs of --initial-advertise-peer-urls`);
    if (problems.length > 0) throw usageError(...problems);
    const dataDir = resolve(values["data-dir"] ?? `${values.name}.etcd`);
    const member: NewMember = {
      dataDir,
      walDir: values["wal-dir"] === undefined ? undefined : resolve(values["wal-dir"]),
      changesClusterId: true,
      initialCluster,
      advertisePeerUrls,
      token: values["initial-cluster-token"],
      ...(parsed.given.has("bump-revision") && { bumpRevision: values["bump-revision"] }),
      markCompacted: values["mark-compacted"],
      skipHashCheck: values["skip-hash-check"],
      ignoresClock: values["ignore-clock"],
    };
    for (const warning of risksOf(member)) context.err(`warning: ${warning}\n`);
    const file = onlyFile(parsed.positional);
    const [location = ""] = parsed.positional;
    const needsFetching =
      Object.keys({ ...backupSourceFlags, ...momentFlags }).some((flag) => parsed.given.has(flag)) ||
      location.includes("://") ||
      statSync(file, { throwIfNoEntry: false })?.isDirectory() === true ||
      (await isArchiveFile(file));
    const revision = needsFetching
      ? await withBackup({ location, values, env: context.env }, (backup) => restoreFetched(backup, member, context))
      : await restoreMember(file, member);
    const later = agreesAtStart(member) ? "; the members move to the clock's revision when most of them run" : "";
    context.out(`restored ${dataDir} at revision ${revision}${later}\n`);
    return 0;
  },
};

/** These flags do what etcdutl does by default. The change feed notices such a restore, and etcd's clients do not. */
function risksOf({ bumpRevision, markCompacted }: NewMember): readonly string[] {
  const remedy = "If the old store took writes after this snapshot, restart all clients before this one starts";
  if (bumpRevision === 0)
    return [
      `without a bump, revisions are used again: watchers can miss changes, and fencing tokens can fall. ${remedy}`,
    ];
  return markCompacted === false ? [`without --mark-compacted, watchers do not list again. ${remedy}`] : [];
}

/** Members that are restored separately cannot each read the clock. If it cannot be trusted, they all add the same bump. */
function agreesAtStart({ bumpRevision, initialCluster, nowMs, ignoresClock = false }: NewMember): boolean {
  return bumpRevision === undefined && initialCluster.length > 1 && nowMs === undefined && !ignoresClock;
}

function restoreFetched(backup: FetchedSource, member: NewMember, context: CommandContext): Promise<number> {
  const { point, warnings } = backup;
  for (const warning of warnings) context.err(`warning: ${warning}\n`);
  if (point === undefined) return restoreMember(backup, member);
  context.out(`restoring ${describePoint(point)}\n`);
  const withBump = (bumpRevision: number): NewMember => ({
    ...member,
    bumpRevision,
    token: memberToken(member.token, point, bumpRevision),
  });
  if (member.initialCluster.length === 1)
    return restoreMember(backup, { ...member, token: withBump(member.bumpRevision ?? point.bumpRevision).token });
  const late =
    member.bumpRevision === undefined
      ? lateMemberOf(point, (bump) => firstIdentity(withBump(bump)).clusterId)
      : undefined;
  if (late === undefined)
    context.out(`restore the other members with --to ${point.tag ?? point.revision} --timeline ${point.timeline}\n`);
  else
    context.err(
      `warning: this member joins the store of timeline ${late.timeline}, which was restored to the same moment with the same flags; to begin another store instead, give every member a new --initial-cluster-token\n`,
    );
  const bumped = withBump(member.bumpRevision ?? late?.bumpRevision ?? point.bumpRevision);
  return restoreMember(backup, agreesAtStart(member) ? { ...member, token: bumped.token } : bumped);
}

export type NewMember = Parameters<typeof firstIdentity>[0] & {
  readonly dataDir: string;
  readonly walDir?: string | undefined;
  /** Set it if the token may be that of the old cluster. A continuous backup has `memberToken` instead. */
  readonly changesClusterId?: boolean;
  /** Without it, the store takes its first revision from the clock. */
  readonly bumpRevision?: number;
  /** One reading of the clock for all members. Without it, several agree on one when they start. */
  readonly nowMs?: number;
  readonly ignoresClock?: boolean;
  readonly markCompacted?: boolean;
  readonly skipHashCheck?: boolean;
  /**
   * The restore itself stops the cluster that it replaces. What that one ships between the download and its stop is then no
   * sign that the restored store is a mere copy.
   */
  readonly stopsParent?: boolean;
};

/** `source` is a snapshot file or a backup. Resolves with the revision at which the new member begins. */
export async function restoreMember(source: string | FetchedSource, member: NewMember): Promise<number> {
  const { snapshotFile: file, point } =
    typeof source === "string" ? { snapshotFile: source, point: undefined } : source;
  const { dataDir, walDir, markCompacted = true, skipHashCheck = false } = member;
  const { bumpRevision = point?.bumpRevision ?? recoveryRevisionBump } = member;
  const membersAgree = member.initialCluster.length === 1 || member.nowMs !== undefined;
  const isProvisional = agreesAtStart(member);
  const usesClock = isProvisional || (member.bumpRevision === undefined && membersAgree);
  // Without a bump the result stands for the moment itself, as in an extracted snapshot, and gets no tag.
  const addedKeys = point !== undefined && bumpRevision > 0 && markCompacted ? restoredTagKeys(point) : [];
  const parent = point && member.stopsParent === true ? { ...point.parent, timelineEnds: [] } : point?.parent;
  await requireSnapshot(file);
  const discard = claimNewDirectories(member);
  const telemetry = await createNodeTelemetry({
    service: "keelson",
    instance: "restore",
    level: "warn",
    otlpEndpoint: undefined,
  });
  try {
    return await restoreBackup(
      { ...world, clock: createNodeClock(), telemetry, openStorage: (directory) => openLmdbStorage({ directory }) },
      file,
      {
        dataDir,
        walDir,
        identity: firstIdentity(member),
        changesClusterId: member.changesClusterId === true && point === undefined,
        clock: usesClock
          ? {
              nowMs: member.nowMs ?? Date.now(),
              lastKnownRevision: point?.lastKnownRevision,
              writtenMs: writtenMsOf(source),
              isIgnored: member.ignoresClock,
              isProvisional,
            }
          : undefined,
        bumpRevision,
        markCompacted,
        skipHashCheck,
        later: point && { ...point, parent, addedKeys, compression: createZstd() },
      },
    );
  } catch (error) {
    discard();
    throw error;
  } finally {
    await telemetry.shutdown();
  }
}

/** A continuous backup has its last revision instead, since its times may be those of a clock that has jumped. */
function writtenMsOf(source: string | FetchedSource): number | undefined {
  if (typeof source === "string") return lastWrittenMs(source);
  if (source.point !== undefined) return undefined;
  return source.manifest === undefined ? lastWrittenMs(source.name) : Date.parse(source.manifest.createdAt);
}

/** Reads the whole file; throws AppError `backup.damaged` when it is truncated or corrupt. */
export async function checkBackup(file: string): ReturnType<typeof readBackupStatus> {
  await requireSnapshot(file);
  return readBackupStatus(world, file);
}

async function requireSnapshot(file: string): Promise<void> {
  if (!(await isArchiveFile(file))) return;
  const remedy = "keelson backup extract BACKUP FILE writes the snapshot in it";
  throw new AppError("backup.encrypted", `${file} is an encrypted backup, not an etcd snapshot; ${remedy}`);
}

function onlyFile(positional: readonly string[]): string {
  const [file] = positional;
  if (file === undefined || positional.length > 1) throw usageError("specify one backup file");
  return resolve(file);
}
