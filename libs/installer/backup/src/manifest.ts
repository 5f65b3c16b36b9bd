// What an encrypted backup carries beside the snapshot: all that a restore on new machines needs.
import { posix } from "node:path";
import { isRecord } from "@keelson/base";
import { damaged } from "./errors.ts";

export type BackupManifest = {
  /** RFC 3339, by the clock of the machine that wrote it. */
  readonly createdAt: string;
  /** Of the Keelson that wrote it. */
  readonly version: string;
  /** The backup is of a local cluster. It has no settings or CAs, and only the keys that encrypt Secrets. */
  readonly isLocal?: boolean;
  /** The cluster's settings verbatim, with fields that this version does not know. */
  readonly cluster: Readonly<Record<string, unknown>>;
  /** Addresses of all members of the store. */
  readonly controlPlanes: readonly string[];
  /** Contents by file name below /etc/kubernetes/pki. */
  readonly pki: Readonly<Record<string, string>>;
  /** Contents by absolute path: the API server's encryption configuration, where there is one. */
  readonly files?: Readonly<Record<string, string>>;
  /**
   * Contents in base64 by absolute path: every file that the flags in `cluster` name, directly or through another file.
   * Older backups lack it.
   */
  readonly flagFiles?: Readonly<Record<string, string>>;
};

/** Throws AppError `backup.damaged`. A restore writes the files that a manifest names, so their names are checked. */
export function parseManifest(text: string, name: string): BackupManifest {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw damaged(name, "its manifest is not JSON");
  }
  return checkManifest(value, name);
}

/** Throws like `parseManifest`. */
export function checkManifest(value: unknown, name: string): BackupManifest {
  const problem = problemOf(value);
  if (problem !== undefined) throw damaged(name, `its manifest has ${problem}`);
  return value as BackupManifest;
}

function problemOf(value: unknown): string | undefined {
  if (!isRecord(value)) return "no fields";
  const { createdAt, version, cluster, controlPlanes, pki, files = {}, flagFiles = {} } = value;
  if (!isText(createdAt) || !isText(version)) return "no time or version";
  if (!isRecord(cluster) || (value["isLocal"] !== true && !isText(cluster["storeToken"]))) return "no cluster settings";
  if (!Array.isArray(controlPlanes) || !controlPlanes.every(isText)) return "no list of control planes";
  if (!isTexts(pki) || !isTexts(files) || !isTexts(flagFiles)) return "files that are not text";
  const unsafe =
    Object.keys(pki).find((file) => !isPlainPath(file)) ??
    Object.keys({ ...files, ...flagFiles }).find((path) => !posix.isAbsolute(path) || !isPlainPath(path.slice(1)));
  return unsafe === undefined ? undefined : `the unsafe file name ${JSON.stringify(unsafe)}`;
}

function isPlainPath(path: string): boolean {
  return !/[\p{Cc}\\]/u.test(path) && path.split("/").every((part) => !["", ".", ".."].includes(part));
}

function isTexts(value: unknown): value is Record<string, string> {
  return isRecord(value) && Object.values(value).every(isText);
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}
