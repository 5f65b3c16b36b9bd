// Decides which of a backup's files a restore writes. A file that the machine has is kept, since it may be newer, except
// for an encryption configuration that cannot decrypt the restored objects.
import { type Keyring, keyringFileName } from "@keelson/components/encryption";
import { encryptionFlag } from "../flag-files/file-flags.ts";
import { digestOnDisk, type FileContents, findFlagFiles, readFromDisk } from "../flag-files/find-files.ts";
import { judge } from "../host/preflight.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";

/** Tries to read the objects in a store's directory with the generated keys and the user's encryption configuration, if any. */
export type ReadObjects = (
  dataDir: string,
  configuration: Buffer | undefined,
  keyring: Keyring,
) => Promise<{ readonly problems: readonly string[]; readonly unknown: readonly string[] }>;

export type RestoredFiles = { readonly contents: FileContents; readonly warnings: readonly string[] };

/** Returns the backup's copies of those files that the flags in `settings` name and that this machine lacks. */
export function missingFiles(settings: MachineSettings, backedUp: FileContents): RestoredFiles {
  const named = findFlagFiles(settings.cluster.extraArgs, (path) => {
    const own = readFromDisk(path);
    return Buffer.isBuffer(own) ? own : (backedUp.get(path) ?? own);
  });
  const contents = new Map<string, Buffer>();
  const warnings = new Set<string>();
  for (const { flag, path, content, mayDiffer } of named) {
    if (content === undefined) continue;
    if (digestOnDisk(path) === "") contents.set(path, content);
    else if (flag !== encryptionFlag && !mayDiffer && backedUp.get(path)?.equals(content) === false)
      warnings.add(`${path} differs from the backup's copy, and was kept`);
  }
  return { contents, warnings: [...warnings] };
}

export type DecryptionRequest = {
  readonly settings: MachineSettings;
  readonly backedUp: FileContents;
  /** The path of the encryption configuration in the backup. */
  readonly backedUpPath: string | undefined;
  /** Tries a configuration on the restored store. */
  readonly read: (configuration: Buffer | undefined) => ReturnType<ReadObjects>;
  /** Names of preflight checks whose errors do not count. */
  readonly ignored: readonly string[];
};

/**
 * Proves that the API server will be able to read the restored objects, and returns the backup's encryption configuration
 * if that has to replace the machine's. Throws AppError `machine.preflight` if neither fits.
 */
export async function decryptingFiles(request: DecryptionRequest): Promise<RestoredFiles> {
  const { settings, backedUp, backedUpPath, read, ignored } = request;
  const named = findFlagFiles(settings.cluster.extraArgs).find(({ flag }) => flag === encryptionFlag);
  const ofBackup = named && backedUp.get(named.path);
  const { problems, unknown } = await read(named?.content ?? ofBackup);
  const differs = named?.content !== undefined && ofBackup?.equals(named.content) === false;
  if (problems.length === 0) {
    const kept = differs ? [`${named.path} differs from the backup's copy, and was kept: it decrypts the objects`] : [];
    return { contents: new Map(), warnings: [...kept, ...unknown] };
  }
  if (differs) {
    const second = await read(ofBackup);
    if (second.problems.length === 0) return { contents: new Map([[named.path, ofBackup]]), warnings: second.unknown };
  }
  const remedy =
    backedUpPath !== undefined && backedUpPath !== named?.path
      ? `Use the backup's configuration: add --extra-args ${encryptionFlag}=${backedUpPath}`
      : `Name their cluster's pki/${keyringFileName} with --keyring-file FILE, or a configuration that can read them with --extra-args ${encryptionFlag}=FILE`;
  const finding = { name: "Encryption", text: `${problems.join("; ")}. ${remedy}`, isFatal: true };
  return { contents: new Map(), warnings: judge([finding], ignored) };
}
