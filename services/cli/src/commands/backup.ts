// `keelson backup LOCATION`: a consistent snapshot of all API objects, encrypted together with the cluster's keys unless
// `--plain` is given. A backup is reported as saved only after it was read back.
import { statSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import {
  type BackupLocation,
  backupSourceFlags,
  fileError,
  formatName,
  isArchiveHead,
  nextName,
  openStorage,
  parseLocation,
  readPassphrase,
  saveBackup,
} from "@keelson/backup";
import { readMeta } from "@keelson/bolt";
import { isSnapshotBlock, snapshotBlockBytes, snapshotDigestBytes } from "@keelson/etcd";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import { usageError } from "../arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { type OutputKind, requireReplaceable } from "../output-file.ts";
import { keepNote, ownPassphrase } from "../own-passphrase.ts";
import {
  type BackupSource,
  controlPlaneOf,
  noPassphraseYet,
  plainFlag,
  plainNote,
  withBackupSource,
} from "./backup-source.ts";
import { dataDirFlag } from "./running.ts";
import { checkBackup } from "./snapshot.ts";

const flags = {
  ...dataDirFlag,
  ...backupSourceFlags,
  ...plainFlag,
  "encrypt-previous-stores": {
    kind: "bool",
    default: false,
    help: "turn the folders that restores have left on this machine into encrypted backups; the agent calls this",
  },
} as const satisfies FlagSpec;

const subcommands = "continuous, schedule, list, verify and extract";

/** Without its trailing digest, a file of bbolt is the live database of etcd or of another program. */
const backupKind: OutputKind = {
  name: "a backup",
  matches: (head, size) =>
    isArchiveHead(head) ||
    (size % snapshotBlockBytes === snapshotDigestBytes &&
      (readMeta(head) !== undefined || isSnapshotBlock(head.subarray(0, snapshotBlockBytes)))),
};

export const backupCommand: Command = {
  name: "backup",
  summary: "back up a running cluster to a file, a directory or S3",
  help: `keelson backup FILE|DIRECTORY|s3://BUCKET/PREFIX: save a consistent snapshot of all objects and the cluster's keys, for keelson restore.
It is encrypted, by default with the cluster's own passphrase. FILE needs a dot or a slash in its name, and replaces only a backup.
The subcommands of keelson backup are ${subcommands}.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const { values } = parsed;
    const dataDir = resolve(values["data-dir"]);
    const [target, ...more] = parsed.positional;
    if (values["encrypt-previous-stores"]) {
      const machine = controlPlaneOf(dataDir);
      if (machine === undefined || target !== undefined)
        throw usageError("--encrypt-previous-stores takes no location, and needs a control plane");
      const { encryptPreviousStores } = await import("../previous-store.ts");
      for (const path of await encryptPreviousStores(machine.files)) context.out(`saved ${path}\n`);
      return 0;
    }
    if (target !== undefined && /^[^./\\]+$/.test(target) && !isDirectory(target))
      throw usageError(
        `there is no subcommand ${target}, only ${subcommands}; for a file of that name, write ./${target}`,
      );
    if (target === undefined || more.length > 0)
      throw usageError("specify one backup file, directory or s3://BUCKET/PREFIX");
    if (values.plain && values["passphrase-file"] !== undefined) throw usageError("--plain takes no passphrase");
    const location = parseLocation(target, values, context.env);
    const isFile = location.kind === "local" && !target.endsWith("/") && !isDirectory(location.path);
    if (isFile) requireReplaceable(location.path, backupKind);
    const given = values.plain ? undefined : readPassphrase(values["passphrase-file"], context.env);
    const request = { location, isFile, isPlain: values.plain, given };
    await withBackupSource(dataDir, (source) => backUp(source, request, context), {
      isSnapshotOnly: isFile && given === undefined,
    });
    return 0;
  },
};

type BackupRequest = {
  readonly location: BackupLocation;
  readonly isFile: boolean;
  readonly isPlain: boolean;
  /** The user's own passphrase. */
  readonly given: string | undefined;
};

async function backUp(source: BackupSource, request: BackupRequest, context: CommandContext): Promise<void> {
  const { location, isFile, isPlain, given } = request;
  const own = isPlain || given !== undefined ? undefined : ownPassphrase(source.dataDir);
  const passphrase = given ?? own?.passphrase;
  // A store-only machine has no key, so its snapshot shows no Secret. The backup that an upgrade takes before the cluster has
  // a passphrase stays beside the store that it copies, and is removed when the Secrets are encrypted.
  const staysInside = isFile && dirname(location.path) === source.dataDir;
  const mayBePlain = isPlain || staysInside || source.machine?.settings.role === "store";
  if (passphrase === undefined && !mayBePlain) throw noPassphraseYet();
  const storage = openStorage(isFile ? { kind: "local", path: dirname(location.path) } : location, source.signal);
  const file = isFile
    ? basename(location.path)
    : formatName(await nextName(storage, await source.origin("manual"), passphrase !== undefined));
  const contents = await source.contents(passphrase);
  const bytes = await saveBackup(storage, file, contents);
  const saved = `saved ${storage.locate(file)}`;
  if (passphrase !== undefined) context.out(`${saved}: ${bytes} bytes, encrypted, with the cluster's keys\n`);
  else if (isFile) {
    const { revision, totalKey, totalSize } = await checkBackup(location.path);
    context.out(`${saved}: revision ${revision}, ${totalKey} keys, ${totalSize} bytes\n`);
  } else context.out(`${saved}: ${bytes} bytes\n`);
  if (own !== undefined) context.err(keepNote(own));
  if (passphrase === undefined) context.err(plainNote(source));
}

function isDirectory(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  } catch (error) {
    throw fileError(`write ${path}`, error);
  }
}
