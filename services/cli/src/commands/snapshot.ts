// `keelson store snapshot status|restore`: what a backup taken with `etcdctl snapshot save` holds, and a new member's
// data directory made from it. Needs no running store.
import { resolve } from "node:path";
import { openLmdbStorage } from "@keelson/adapters/lmdb";
import { createNodeClock, createNodeDisk, createNodeSecrets } from "@keelson/adapters/node";
import { createNodeTelemetry } from "@keelson/adapters/telemetry";
import { isArchiveFile } from "@keelson/backup";
import { AppError } from "@keelson/base";
import { firstIdentity, readBackupStatus, restoreBackup } from "@keelson/service-store/member";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import { parseInitialCluster } from "@keelson/service-store";
import type { Command } from "../command.ts";
import { backupStatusText, type StatusForm, statusForms } from "../snapshot-status.ts";

const world = { disk: createNodeDisk(), secrets: createNodeSecrets() };

/** More revisions than a cluster makes between a backup and its loss. */
const bumpRevisionDefault = 1_000_000_000;

const statusFlags = {
  json: { kind: "bool", default: false, help: "print one JSON object" },
  "write-out": {
    kind: "string",
    default: "line",
    oneOf: statusForms,
    help: "simple, json or table print what etcdutl snapshot status prints",
  },
} as const satisfies FlagSpec;

export const snapshotStatusCommand: Command = {
  name: "store snapshot status",
  summary: "check a backup of the store or of an etcd and say what is in it",
  help: `keelson store snapshot status FILE\n\n${flagsHelp(statusFlags)}`,
  flags: statusFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(statusFlags, { argv, env: {} });
    if (!parsed.ok) throw usage(parsed.problems);
    const status = await checkBackup(onlyFile(parsed.positional));
    const form = parsed.values["write-out"] as StatusForm;
    context.out(`${parsed.values.json ? JSON.stringify(status) : backupStatusText(status, form)}\n`);
    return 0;
  },
};

/** Of every command that restores a backup. */
export const skipHashCheckFlag = {
  "skip-hash-check": {
    kind: "bool",
    default: false,
    help: "take a database without a digest, such as member/snap/db of an etcd's data directory",
  },
} as const satisfies FlagSpec;

const restoreFlags = {
  name: { kind: "string", default: "default", help: "name of the member" },
  "data-dir": { kind: "string", default: undefined, help: "directory to make (default <name>.etcd)" },
  "initial-cluster": { kind: "list", default: [], help: "all members of the new cluster as name=peerURL,..." },
  "initial-cluster-token": { kind: "string", default: "etcd-cluster", help: "tells clusters with equal URLs apart" },
  "initial-advertise-peer-urls": {
    kind: "list",
    default: ["http://localhost:2380"],
    help: "peer URLs of this member",
  },
  "bump-revision": {
    kind: "int",
    default: bumpRevisionDefault,
    min: 0,
    help: "raise the revision by this much, beyond what any client has seen",
  },
  "mark-compacted": {
    kind: "bool",
    default: true,
    help: "make earlier revisions unreadable, so that watchers list anew",
  },
  ...skipHashCheckFlag,
} as const satisfies FlagSpec;

export const snapshotRestoreCommand: Command = {
  name: "store snapshot restore",
  summary: "make a new member's data directory from a backup",
  help: `keelson store snapshot restore FILE: FILE is a backup of this store or of an etcd. Run it once per member of the new cluster, with the same file, then
start the members with the same names, peer URLs and token.

${flagsHelp(restoreFlags)}`,
  flags: restoreFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(restoreFlags, { argv, env: {} });
    if (!parsed.ok) throw usage(parsed.problems);
    const { values } = parsed;
    const problems: string[] = [];
    const advertisePeerUrls = values["initial-advertise-peer-urls"];
    const given = parseInitialCluster(values["initial-cluster"], problems);
    const initialCluster = given.length > 0 ? given : [{ name: values.name, peerUrls: advertisePeerUrls }];
    const own = initialCluster.find(({ name }) => name === values.name)?.peerUrls ?? [];
    if ([...own].sort().join() !== [...advertisePeerUrls].sort().join())
      problems.push(`--initial-cluster must name ${values.name} with the URLs of --initial-advertise-peer-urls`);
    if (problems.length > 0) throw usage(problems);
    const dataDir = resolve(values["data-dir"] ?? `${values.name}.etcd`);
    const revision = await restoreMember(onlyFile(parsed.positional), {
      dataDir,
      initialCluster,
      advertisePeerUrls,
      token: values["initial-cluster-token"],
      bumpRevision: values["bump-revision"],
      markCompacted: values["mark-compacted"],
      skipHashCheck: values["skip-hash-check"],
    });
    context.out(`restored ${dataDir} at revision ${revision}\n`);
    return 0;
  },
};

export type NewMember = Parameters<typeof firstIdentity>[0] & {
  readonly dataDir: string;
  readonly bumpRevision?: number;
  readonly markCompacted?: boolean;
  readonly skipHashCheck?: boolean;
};

/** Resolves with the revision at which the new member begins. */
export async function restoreMember(file: string, member: NewMember): Promise<number> {
  const { dataDir, bumpRevision = bumpRevisionDefault, markCompacted = true, skipHashCheck = false } = member;
  await requireSnapshot(file);
  const telemetry = await createNodeTelemetry({
    service: "keelson",
    instance: "restore",
    level: "warn",
    otlpEndpoint: undefined,
  });
  return restoreBackup(
    { ...world, clock: createNodeClock(), telemetry, openStorage: (directory) => openLmdbStorage({ directory }) },
    file,
    { dataDir, identity: firstIdentity(member), bumpRevision, markCompacted, skipHashCheck },
  );
}

/** Reads all of it; throws AppError `backup.damaged` when it is not whole. */
export async function checkBackup(file: string): ReturnType<typeof readBackupStatus> {
  await requireSnapshot(file);
  return readBackupStatus(world, file);
}

async function requireSnapshot(file: string): Promise<void> {
  if (!(await isArchiveFile(file))) return;
  const remedy = "keelson backup extract BACKUP FILE --passphrase-file PATH writes the snapshot in it";
  throw new AppError("backup.encrypted", `${file} is an encrypted backup, not an etcd snapshot; ${remedy}`);
}

export function onlyFile(positional: readonly string[]): string {
  const [file] = positional;
  if (file === undefined || positional.length > 1) throw usage(["name one backup file"]);
  return resolve(file);
}

export function usage(problems: readonly string[]): AppError {
  return new AppError("cli.usage", problems.join("; "));
}
