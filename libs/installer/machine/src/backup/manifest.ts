// What a control-plane machine puts into an encrypted backup beside the snapshot, and what a restore takes from that.
import { existsSync, readFileSync } from "node:fs";
import { productVersion } from "@keelson/adapters/node";
import { type BackupManifest, fileError } from "@keelson/backup";
import { AppError, documentText } from "@keelson/base";
import { withoutRemovedFlags } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { encryptionFlag } from "../flag-files/file-flags.ts";
import {
  decodeContents,
  encodeContents,
  type FileContents,
  findFlagFiles,
  valuesAt,
} from "../flag-files/find-files.ts";
import { encryptionFiles, sharedFiles } from "../pki/shared-keys.ts";
import type { ClusterSettings, MachineSettings } from "../settings/machine-settings.ts";

/** `controlPlanes`: addresses of all members of the store. Throws AppError `backup.file-error`. */
export function machineManifest(
  files: MachineFiles,
  { cluster }: MachineSettings,
  controlPlanes: readonly string[],
): BackupManifest {
  const keys = [...sharedFiles, ...encryptionFiles].filter((name) => existsSync(files.pki(name)));
  // A manifest with such a name counts as damaged.
  const named = findFlagFiles(cluster.extraArgs).filter(({ path }) => !/[\p{Cc}\\]/u.test(path));
  const encryption = named.find(({ flag }) => flag === encryptionFlag);
  // Without this file the Secrets cannot be decrypted. Any other can be written again, so a backup that lacks one is
  // better than none: `keelson status` and `keelson backup verify` report it.
  if (encryption !== undefined && encryption.content === undefined)
    throw new AppError("backup.file-error", `${encryption.path}, which the backup must carry, ${encryption.reason}`);
  return {
    createdAt: new Date().toISOString(),
    version: productVersion,
    cluster,
    controlPlanes,
    pki: Object.fromEntries(keys.map((name) => [name, readText(files.pki(name))])),
    files: encryption?.content === undefined ? {} : { [encryption.path]: documentText(encryption.content) ?? "" },
    flagFiles: encodeContents(named),
  };
}

/** The fields of a manifest that say how the restored cluster is configured. */
export type BackedUpSettings = {
  readonly cluster: ClusterSettings;
  readonly files?: BackupManifest["files"];
  readonly flagFiles?: BackupManifest["flagFiles"];
};

export type RestoredSettings = {
  readonly cluster: ClusterSettings;
  /** The backup's copies of the files that the flags in `cluster` name. */
  readonly contents: FileContents;
  readonly warnings: readonly string[];
};

/**
 * Returns the settings and files with which a backup starts on a new machine. A continuous backup gives its newest settings,
 * but in `files` the encryption configuration of the restored moment, since that is the one that fits the stored objects.
 */
export function restoredSettings({ cluster: stored, files = {}, flagFiles = {} }: BackedUpSettings): RestoredSettings {
  const cluster = withoutRemovedFlags(stored);
  const contents = new Map(decodeContents(flagFiles));
  const [ofMoment] = Object.entries(files);
  if (ofMoment !== undefined) {
    const [path, text] = ofMoment;
    // The bytes are kept where only their encoding differs, so that the file equals the copies of other machines.
    if (documentText(contents.get(path) ?? Buffer.alloc(0)) !== text) contents.set(path, Buffer.from(text));
    return { cluster: withEncryption(cluster, path), contents, warnings: [] };
  }
  const newest = findFlagFiles(cluster.extraArgs, (path) => contents.get(path) ?? { reason: "is missing" }).find(
    ({ flag }) => flag === encryptionFlag,
  );
  if (newest === undefined || (newest.content !== undefined && readsPlainText(newest.content)))
    return { cluster, contents, warnings: [] };
  const warning = `Secrets were not yet encrypted at rest at the restored moment, so ${encryptionFlag} is not set`;
  return { cluster: withEncryption(cluster, undefined), contents, warnings: [warning] };
}

/** Tells whether each entry of an EncryptionConfiguration has the provider `identity`. */
function readsPlainText(configuration: Buffer): boolean {
  return valuesAt(configuration, "resources.providers.identity").length >= valuesAt(configuration, "resources").length;
}

function withEncryption(cluster: ClusterSettings, path: string | undefined): ClusterSettings {
  const name = "encryption-provider-config";
  const { [name]: _, ...others } = cluster.extraArgs?.["apiserver"] ?? {};
  const apiserver = path === undefined ? others : { ...others, [name]: path };
  return { ...cluster, extraArgs: { ...cluster.extraArgs, apiserver } };
}

function readText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    throw fileError(`read ${path}, which the backup must carry`, error);
  }
}
