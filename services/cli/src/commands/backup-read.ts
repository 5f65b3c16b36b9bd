// `keelson backup list` and `keelson backup extract`: the backups at a location, and the etcd snapshot in one. Neither needs
// a running cluster.
import { lstatSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { renameDurably } from "@keelson/adapters/whole-file";
import {
  backupSourceFlags,
  fileError,
  listBackups,
  listFiles,
  openStorage,
  parseLocation,
  s3Flags,
  summarize,
} from "@keelson/backup";
import { keyringFileName } from "@keelson/components/encryption";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import { usageError } from "../arguments.ts";
import type { Command } from "../command.ts";
import { asText, timelineLines } from "../render-timelines.ts";
import { table } from "../render.ts";
import { snapshotOfState, withScratchMember } from "../scratch-member.ts";
import { momentFlags, passphraseOfFlag, withBackup } from "../with-backup.ts";
import { checkBackup } from "./snapshot.ts";

const listFlags = {
  ...s3Flags,
  json: { kind: "bool", default: false, help: "print one JSON array of the single backups" },
  timelines: {
    kind: "bool",
    default: false,
    help: "list only the timelines of the continuous backup, also with --json",
  },
} as const satisfies FlagSpec;

export const backupListCommand: Command = {
  name: "backup list",
  summary: "list the backups in a directory or in S3",
  help: `keelson backup list DIRECTORY|s3://BUCKET/PREFIX: list the backups with generated names, by cluster, oldest first,
and the timelines of a continuous backup with the revisions that its names promise. keelson backup verify checks them.

${flagsHelp(listFlags)}`,
  flags: listFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(listFlags, { argv });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const [target, ...more] = parsed.positional;
    if (target === undefined || more.length > 0) throw usageError("specify one directory or s3://BUCKET/PREFIX");
    const storage = openStorage(parseLocation(target, parsed.values, context.env));
    const timelines = summarize(await listFiles(storage));
    if (parsed.values.timelines) {
      context.out(parsed.values.json ? `${JSON.stringify(timelines)}\n` : asText(timelines.flatMap(timelineLines)));
      return 0;
    }
    const backups = (await listBackups(storage)).map((backup) => ({
      location: storage.locate(backup.file),
      ...backup,
    }));
    if (parsed.values.json) context.out(`${JSON.stringify(backups)}\n`);
    else if (backups.length + timelines.length === 0) context.err(`no backups in ${storage.locate("")}\n`);
    else {
      const rows = backups.map(({ bytes, isEncrypted, location }) => [
        String(bytes),
        isEncrypted ? "yes" : "no",
        location,
      ]);
      if (rows.length > 0) context.out(`${table([["BYTES", "ENCRYPTED", "BACKUP"], ...rows])}\n`);
      context.out(asText(timelines.flatMap(timelineLines)));
    }
    return 0;
  },
};

const extractFlags = {
  ...backupSourceFlags,
  ...passphraseOfFlag,
  ...momentFlags,
  "keyring-to": {
    kind: "string",
    default: undefined,
    help: "also write the keys that decrypt the snapshot's Secrets to this new file, for --encryption-provider-config",
  },
} as const satisfies FlagSpec;

export const backupExtractCommand: Command = {
  name: "backup extract",
  summary: "verify a backup and extract its etcd snapshot to a file",
  help: `keelson backup extract BACKUP FILE: verify a backup and write its etcd snapshot to FILE, for etcdutl or keelson store snapshot.
BACKUP is a file, an S3 object, or a directory or S3 prefix (the newest backup, or a moment of a continuous one).
FILE is not encrypted, except for its Secrets.

${flagsHelp(extractFlags)}`,
  flags: extractFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(extractFlags, { argv });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const [source, target, ...more] = parsed.positional;
    if (source === undefined || target === undefined || more.length > 0)
      throw usageError("specify a backup and the file to write");
    const file = resolve(target);
    const keyringFile = parsed.values["keyring-to"] === undefined ? undefined : resolve(parsed.values["keyring-to"]);
    if (keyringFile === file) throw usageError("--keyring-to needs a file of its own");
    for (const path of [file, keyringFile ?? []].flat())
      if (lstatSync(path, { throwIfNoEntry: false }) !== undefined)
        throw usageError(`${path} exists; specify a new file`);
    const values = { ...parsed.values, "skip-history": true };
    const request = { location: source, values, env: context.env, directory: dirname(file) };
    return withBackup(request, async (backup) => {
      const { name, snapshotFile } = backup;
      for (const warning of backup.warnings) context.err(`warning: ${warning}\n`);
      const keyring = backup.manifest?.pki[keyringFileName];
      if (keyringFile !== undefined && keyring === undefined)
        throw usageError(`--keyring-to: ${name} has no generated keys`);
      try {
        if (backup.point !== undefined)
          await withScratchMember(backup, request, (state) =>
            writeFile(snapshotFile, snapshotOfState(state), { flush: true }),
          );
        const { revision, totalKey, totalSize } = await checkBackup(snapshotFile);
        if (keyringFile !== undefined)
          await writeFile(keyringFile, keyring ?? "", { mode: 0o600, flag: "wx", flush: true });
        renameDurably(snapshotFile, file);
        context.out(`extracted ${name} to ${file}: revision ${revision}, ${totalKey} keys, ${totalSize} bytes\n`);
        if (keyring !== undefined && keyringFile === undefined)
          context.err("note: its Secrets are encrypted; --keyring-to FILE also writes the keys that decrypt them\n");
        return 0;
      } catch (error) {
        throw fileError(`write ${file}`, error);
      }
    });
  },
};
