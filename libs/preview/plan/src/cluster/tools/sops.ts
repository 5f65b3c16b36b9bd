// The writes of objects that SOPS has encrypted. A plan decrypts nothing. It sees the name and the keys of a Secret, which is all
// that the copy holds of one, but not whether its values change.
import { fieldAt, type JsonObject, type KubeObject, objectAt, objectsAt, resourceId, textAt } from "@keelson/api";
import { inParallel } from "@keelson/control";
import type { ManifestObject } from "@keelson/control/manifests";
import { readLive, type Subject, subjectKey, type Write } from "../dry-runs.ts";
import { caveatAbout, type Placed, type ToolCluster, type ToolWrites } from "./tool.ts";

/** `flux build` drops the field `sops` of a Secret, and masks its values. */
export function isEncrypted(manifest: ManifestObject): boolean {
  const isMasked = Object.values(dataOf(manifest)).some((value) => value === "**SOPS**" || value === "KipTT1BTKio=");
  return isMasked || fieldAt(manifest as JsonObject, "sops") !== undefined;
}

/** `managed` is the application's inventory. It tells a new Secret from an old one for a caller who may not read them. */
export async function encryptedWrites(
  { send }: ToolCluster,
  encrypted: readonly Placed[],
  managed: readonly Subject[],
): Promise<ToolWrites> {
  const { secrets = [], others = [] } = Object.groupBy(encrypted, ({ type }) =>
    resourceId(type) === "secrets" ? "secrets" : "others",
  );
  const known = new Set(managed.map(subjectKey));
  const writes: Write[] = [];
  const edited: Subject[] = [];
  const assumed: Subject[] = [];
  const reads = await inParallel(secrets, async ({ manifest, ...subject }) => ({
    manifest,
    subject,
    read: await readLive(send, subject),
  }));
  for (const { manifest, subject, read } of reads) {
    const { live, forbidden, refusal } = read;
    const exists = (forbidden ?? refusal) === undefined ? live !== undefined : known.has(subjectKey(subject));
    if (exists) (isEditedSince(manifest, live) ? edited : assumed).push(subject);
    if (exists && live === undefined) continue;
    const data = Object.fromEntries(Object.keys(dataOf(manifest)).map((key) => [key, textAt(live, "data", key)]));
    const empty = { apiVersion: "v1", kind: "Secret", metadata: { namespace: subject.namespace, name: subject.name } };
    writes.push({ ...subject, live, wanted: { ...(live ?? empty), data } as KubeObject });
  }
  return {
    writes,
    caveats: [
      ...caveatAbout(others, "What SOPS has encrypted is left out:", { isUnknown: true }),
      ...caveatAbout(edited, "SOPS has encrypted new values for", { isUnknown: true }),
      ...caveatAbout(assumed, "What SOPS has encrypted is assumed to be unchanged:", { topic: "assumption" }),
    ],
  };
}

function dataOf(manifest: ManifestObject): JsonObject {
  return { ...objectAt(manifest as JsonObject, "data"), ...objectAt(manifest as JsonObject, "stringData") };
}

/** Returns whether the file is known to be newer than the last write of the Secret. */
function isEditedSince(manifest: ManifestObject, live: KubeObject | undefined): boolean {
  const editedMs = Date.parse(textAt(manifest as JsonObject, "sops", "lastmodified"));
  const entries = objectsAt(live, "metadata", "managedFields");
  return entries.length > 0 && entries.every((entry) => Date.parse(textAt(entry, "time")) < editedMs);
}
