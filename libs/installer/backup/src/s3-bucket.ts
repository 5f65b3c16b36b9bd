// Finds the settings of a bucket that work against backups: versioning, under which a deletion frees nothing, and lifecycle
// rules that take away files which a restore needs. It changes no setting, and deletes no old version: the bucket's owner
// keeps those on purpose, as a defence against whoever gets the access key.
import { randomBytes } from "node:crypto";
import { AppError } from "@keelson/base";
import type { BackupLocation } from "./location.ts";
import { S3Client } from "./s3-client.ts";
import { elementsOf, textOf, type XmlElement } from "./s3-xml.ts";

const dayMs = 24 * 3_600_000;
/** Objects in these storage classes cannot be read until they have been restored, which takes hours. */
const archiveClasses = ["GLACIER", "DEEP_ARCHIVE"];
const sizeFilters = ["ObjectSizeGreaterThan", "ObjectSizeLessThan"];

/** What the enabled lifecycle rules do to the files of one location. */
type Lifecycle = {
  readonly removesOldVersions: boolean;
  readonly removesDeleteMarkers: boolean;
  /** The age at which the first rule deletes or archives a file. It is Infinity if none does. */
  readonly readableDays: number;
};

/**
 * Returns what an operator has to change in the bucket of a location whose files are needed for `keepMs`. A directory
 * gets no warnings. Throws the errors of `S3Client.call`, except that a setting which may not be read is no error.
 */
export async function bucketWarnings(location: BackupLocation, keepMs: number): Promise<readonly string[]> {
  if (location.kind !== "s3") return [];
  const { bucket, path, access } = location;
  const client = new S3Client(access, bucket);
  const prefix = path === "" ? "keelson-" : `${path}/keelson-`;
  const rules = await readSetting(client, "lifecycle");
  const lifecycle = lifecycleOf(rules?.xml, prefix);
  const warnings: string[] = [];
  // The newest base or backup from before the cutoff is needed too, and may be a day older.
  const neededDays = Math.ceil(keepMs / dayMs) + 1;
  if (lifecycle.readableDays <= neededDays)
    warnings.push(
      `a lifecycle rule of the bucket ${bucket} deletes or archives files after ${lifecycle.readableDays} days, but the ` +
        `backup needs them for ${neededDays}: raise the rule's age, or lower --keep`,
    );
  const isCleanedUp = lifecycle.removesOldVersions && lifecycle.removesDeleteMarkers;
  if (!isCleanedUp && (await isVersioned(client, prefix))) {
    const lock = await readSetting(client, "object-lock");
    const isLocked = textOf(lock?.xml, "ObjectLockEnabled") === "Enabled";
    warnings.push(versioningWarning({ bucket, prefix, isLocked, areRulesKnown: rules !== undefined }));
  }
  return warnings;
}

/** Returns undefined if the service does not show the setting. One that is not set has no `xml`. */
async function readSetting(
  client: S3Client,
  name: string,
): Promise<{ readonly xml: XmlElement | undefined } | undefined> {
  try {
    return await client.call({ method: "GET", query: { [name]: "" } });
  } catch (error) {
    if (!(error instanceof AppError) || error.code === "backup.bucket-unreachable") throw error;
    return error.code === "backup.not-found" ? { xml: undefined } : undefined;
  }
}

async function isVersioned(client: S3Client, prefix: string): Promise<boolean> {
  const setting = await readSetting(client, "versioning");
  // A bucket whose versioning is "Suspended" still leaves a marker for each deletion.
  if (setting !== undefined) return textOf(setting.xml, "Status") !== undefined;
  // An access key that may only use objects learns it from the response to a write.
  const key = `${prefix}probe-${randomBytes(8).toString("hex")}`;
  const { versionId = "null" } = await client.call({ method: "PUT", key, body: randomBytes(1) });
  await client.call({ method: "DELETE", key });
  return versionId !== "null";
}

function lifecycleOf(xml: XmlElement | undefined, prefix: string): Lifecycle {
  const rules = elementsOf(xml, "Rule").filter(
    (rule) =>
      textOf(rule, "Status") === "Enabled" &&
      prefix.startsWith(textOf(rule, "Prefix") ?? "") &&
      // Keelson tags no object.
      textOf(rule, "Key") === undefined,
  );
  const forAllSizes = rules.filter((rule) => !sizeFilters.some((filter) => Number(textOf(rule, filter)) > 0));
  const actions = (some: readonly XmlElement[], name: string): readonly XmlElement[] =>
    some.flatMap((rule) => elementsOf(rule, name));
  const archiving = actions(rules, "Transition").filter((action) =>
    archiveClasses.includes(textOf(action, "StorageClass") ?? ""),
  );
  const ages = [...actions(rules, "Expiration"), ...archiving].flatMap((action) => textOf(action, "Days") ?? []);
  return {
    // No file is written twice, so a rule that spares the newest old versions spares all.
    removesOldVersions: actions(forAllSizes, "NoncurrentVersionExpiration").some(
      (action) => Number(textOf(action, "NewerNoncurrentVersions") ?? 0) === 0,
    ),
    // A rule that expires objects by age also removes markers that have no version left.
    removesDeleteMarkers: actions(forAllSizes, "Expiration").some(
      (action) => textOf(action, "ExpiredObjectDeleteMarker") === "true" || textOf(action, "Days") !== undefined,
    ),
    readableDays: Math.min(...ages.map(Number)),
  };
}

type Versioning = {
  readonly bucket: string;
  readonly prefix: string;
  readonly isLocked: boolean;
  readonly areRulesKnown: boolean;
};

function versioningWarning({ bucket, prefix, isLocked, areRulesKnown }: Versioning): string {
  const rule = {
    ID: "keelson-old-versions",
    Status: "Enabled",
    Filter: { Prefix: prefix },
    NoncurrentVersionExpiration: { NoncurrentDays: 1 },
    Expiration: { ExpiredObjectDeleteMarker: true },
  };
  return [
    `the bucket ${bucket} has ${isLocked ? "Object Lock, and therefore versioning" : "versioning"}: each file that the backup `,
    "deletes stays behind a delete marker, so no space is freed, and listings and restores get slower every day. ",
    areRulesKnown
      ? "Add this to its lifecycle rules"
      : "Its lifecycle rules cannot be read; make sure that they include this",
    " (aws s3api put-bucket-lifecycle-configuration replaces all of them)",
    isLocked ? ". A locked version goes only when its retention has ended, so keep that period short" : "",
    `:\n  ${JSON.stringify({ Rules: [rule] })}`,
  ].join("");
}
