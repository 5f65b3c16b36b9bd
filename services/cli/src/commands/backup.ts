// `keelson backup LOCATION`: a consistent snapshot of all API objects; with a passphrase, also the cluster's keys. A
// backup is reported as saved only after it was read back.
import { createWriteStream, existsSync, rmSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { pipeline } from "node:stream/promises";
import { renameDurably } from "@keelson/adapters/whole-file";
import {
  type BackupLocation,
  backupSourceFlags,
  fileError,
  formatName,
  nextName,
  openStorage,
  parseLocation,
  readPassphrase,
  saveBackup,
} from "@keelson/backup";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import type { Command } from "../command.ts";
import { type BackupSource, withBackupSource } from "./backup-source.ts";
import { dataDirFlag } from "./running.ts";
import { checkBackup, usage } from "./snapshot.ts";

const flags = { ...dataDirFlag, ...backupSourceFlags } as const satisfies FlagSpec;

export const backupCommand: Command = {
  name: "backup",
  summary: "back up a running cluster to a file, a directory or S3",
  help: `keelson backup FILE|DIRECTORY|s3://BUCKET/PREFIX: save a consistent snapshot of all objects, for keelson restore.
Without a passphrase it is an etcd snapshot, which holds every Secret: keep it safe. With a passphrase it is encrypted, and on a
machine it also includes the cluster's keys. See also: keelson backup continuous, schedule, list, verify, extract (write ./list for a file of that name).

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok) throw usage(parsed.problems);
    const [target, ...more] = parsed.positional;
    if (target === undefined || more.length > 0)
      throw usage(["specify one backup file, directory or s3://BUCKET/PREFIX"]);
    const location = parseLocation(target, parsed.values, context.env);
    const passphrase = readPassphrase(parsed.values["passphrase-file"], context.env);
    const isFile = location.kind === "local" && !target.endsWith("/") && !isDirectory(location.path);
    const isPlainFile = isFile && passphrase === undefined;
    const backUp = async (source: BackupSource): Promise<number> => {
      const line = await (isPlainFile
        ? saveSnapshot(source, location.path)
        : save(source, location, { isFile, passphrase }));
      context.out(`${line}\n`);
      for (const note of backupNotes(location, passphrase, source.machine !== undefined)) context.err(`${note}\n`);
      return 0;
    };
    return withBackupSource(parsed.values["data-dir"], backUp, { isSnapshotOnly: isPlainFile });
  },
};

/** What a backup lacks, for stderr. */
export function backupNotes(location: BackupLocation, passphrase: string | undefined, isMachine: boolean): string[] {
  if (passphrase !== undefined) return isMachine ? [] : ["note: the backup of a local cluster does not carry its keys"];
  const exposed = "warning: without --passphrase-file, anyone who can read the bucket can read every Secret";
  const keyless =
    "note: the backup does not carry the cluster's keys, which a restore on new machines needs to keep workers and kubeconfigs; --passphrase-file includes them";
  return [...(location.kind === "s3" ? [exposed] : []), ...(isMachine ? [keyless] : [])];
}

async function saveSnapshot(source: BackupSource, file: string): Promise<string> {
  const part = `${file}.part`;
  try {
    await pipeline(source.snapshot(), createWriteStream(part, { mode: 0o600 }));
    const { revision, totalKey, totalSize } = await checkBackup(part);
    renameDurably(part, file);
    return `saved ${file}: revision ${revision}, ${totalKey} keys, ${totalSize} bytes`;
  } catch (error) {
    throw fileError(`write ${file}`, error);
  } finally {
    if (existsSync(part)) rmSync(part);
  }
}

async function save(
  source: BackupSource,
  location: BackupLocation,
  { isFile, passphrase }: { readonly isFile: boolean; readonly passphrase: string | undefined },
): Promise<string> {
  const storage = openStorage(isFile ? { kind: "local", path: dirname(location.path) } : location, source.signal);
  const archive = await source.archive(passphrase);
  const file = isFile
    ? basename(location.path)
    : formatName(await nextName(storage, await source.origin("manual"), archive !== undefined));
  const bytes = await saveBackup(storage, file, { snapshot: source.snapshot(), archive });
  const encrypted = archive?.manifest === undefined ? ", encrypted" : ", encrypted, with the cluster's keys";
  return `saved ${storage.locate(file)}: ${bytes} bytes${archive === undefined ? "" : encrypted}`;
}

function isDirectory(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  } catch (error) {
    throw fileError(`write ${path}`, error);
  }
}
