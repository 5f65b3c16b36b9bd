// Where backups are, as people write it: a path or `s3://bucket/prefix`, with the flags and variables that give access.
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { makeIgnoredDirectory } from "@keelson/adapters/ignored-directory";
import { AppError, lossyDocumentText } from "@keelson/base";
import type { FlagSpec, FlagValues } from "@keelson/process";
import { directoryStorage } from "./directory-storage.ts";
import { fileError } from "./errors.ts";
import type { Environment } from "./passphrase.ts";
import type { S3Access } from "./s3-client.ts";
import { type S3Place, s3Storage } from "./s3-storage.ts";
import type { BackupStorage } from "./storage.ts";

export const s3Flags = {
  "s3-endpoint": {
    kind: "string",
    default: undefined,
    help: "URL of the S3 service; credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
  },
  "s3-region": { kind: "string", default: undefined, help: "region of the bucket (default $AWS_REGION or us-east-1)" },
  "s3-ca-file": { kind: "string", default: undefined, help: "PEM file with the CA of the S3 service" },
} as const satisfies FlagSpec;

/** Of every command that reads or writes a backup. */
export const backupSourceFlags = {
  "passphrase-file": {
    kind: "string",
    default: undefined,
    help: "file with the backup's passphrase; or set KEELSON_BACKUP_PASSPHRASE",
  },
  ...s3Flags,
} as const satisfies FlagSpec;

/** Plain data, so that a schedule can store it. A local path is absolute. */
export type BackupLocation = { readonly kind: "local"; readonly path: string } | ({ readonly kind: "s3" } & S3Place);

/** Throws AppError `backup.bad-location`. */
export function parseLocation(text: string, values: FlagValues<typeof s3Flags>, env: Environment): BackupLocation {
  const [, scheme, rest = ""] = /^([a-z][a-z0-9+.-]*):\/\/(.*)$/is.exec(text) ?? [];
  if (scheme === undefined) {
    if (text === "") throw badLocation("the location is empty; name a path or s3://BUCKET/PREFIX");
    const stray = (Object.keys(s3Flags) as (keyof typeof s3Flags)[]).find((flag) => values[flag] !== undefined);
    if (stray !== undefined) throw badLocation(`--${stray} needs a location such as s3://BUCKET/PREFIX, not ${text}`);
    return { kind: "local", path: resolve(text) };
  }
  const [bucket = "", ...parts] = rest.split("/");
  const isValid = /^\w[\w.-]*$/.test(bucket) && !parts.some((part) => /^\.\.?$|\p{Cc}/u.test(part));
  if (scheme.toLowerCase() !== "s3" || !isValid)
    throw badLocation(`${JSON.stringify(text)} is neither a path nor s3://BUCKET/PREFIX`);
  return { kind: "s3", bucket, path: parts.filter((part) => part !== "").join("/"), access: readAccess(values, env) };
}

/** The location as a directory or prefix. */
export function openStorage(location: BackupLocation, signal?: AbortSignal): BackupStorage {
  return location.kind === "s3" ? s3Storage(location, signal) : directoryStorage(location.path);
}

/** Creates a directory that is missing. Throws AppError `backup.file-error`. */
export function ensureDirectory({ kind, path }: BackupLocation): void {
  try {
    if (kind === "local") makeIgnoredDirectory(path);
  } catch (error) {
    throw fileError(`create the directory ${path}`, error);
  }
}

function readAccess(values: FlagValues<typeof s3Flags>, env: Environment): S3Access {
  const variable = (name: string): string | undefined => {
    const value = env[name]?.trim() ?? "";
    if (/[^\x20-\x7e]/.test(value)) throw badLocation(`${name} has characters that are not ASCII; set it again`);
    return value === "" ? undefined : value;
  };
  const endpoint = readEndpoint(values["s3-endpoint"]);
  const accessKeyId = variable("AWS_ACCESS_KEY_ID");
  const secretAccessKey = variable("AWS_SECRET_ACCESS_KEY");
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw badLocation("S3 needs credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (sudo -E passes them on)");
  const sessionToken = variable("AWS_SESSION_TOKEN");
  const region = values["s3-region"] ?? variable("AWS_REGION") ?? "us-east-1";
  if (!/^[\w.-]+$/.test(region)) throw badLocation(`${JSON.stringify(region)} is not a region; check --s3-region`);
  const caFile = values["s3-ca-file"];
  if (caFile !== undefined && !endpoint.startsWith("https:")) throw badLocation("--s3-ca-file needs an https endpoint");
  return {
    endpoint,
    region,
    accessKeyId,
    secretAccessKey,
    ...(sessionToken === undefined ? {} : { sessionToken }),
    ...(caFile === undefined ? {} : { ca: readCa(caFile) }),
  };
}

function readEndpoint(text: string | undefined): string {
  const example = "such as https://s3.eu-west-1.amazonaws.com";
  if (text === undefined) throw badLocation(`S3 needs --s3-endpoint, ${example}`);
  const url = URL.parse(text.includes("://") ? text : `https://${text}`);
  if (url === null || !/^https?:$/.test(url.protocol) || url.username + url.password + url.search + url.hash !== "")
    throw badLocation(`--s3-endpoint must be a URL without credentials or query, ${example}`);
  return url.href.replace(/\/+$/, "");
}

function readCa(file: string): string {
  let text: string;
  try {
    text = lossyDocumentText(readFileSync(file));
  } catch (error) {
    throw fileError(`read ${file}`, error);
  }
  const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [text];
  try {
    return blocks.map((block) => new X509Certificate(block).toString()).join("");
  } catch {
    throw badLocation(`${file} does not hold PEM certificates; check --s3-ca-file`);
  }
}

function badLocation(text: string): AppError {
  return new AppError("backup.bad-location", text);
}
