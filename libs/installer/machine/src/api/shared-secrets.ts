// Passes the shared CAs and keys to joining control planes through the Secret kube-system/kubeadm-certs. It is
// encrypted with the certificate key, which only the administrator has, and expires after two hours.
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { resources, type Secret } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import type { MachineFiles } from "../files.ts";
import { encryptionFiles, keyringTextOf, sharedFiles } from "../pki/shared-keys.ts";
import { findSettings } from "../settings/machine-settings.ts";
import { eventually, refused } from "./api-access.ts";
import { newJoinToken, tokenSecret } from "./join-token.ts";
import { open, seal } from "./sealed.ts";

export const sharedSecretName = "kubeadm-certs";
const certificateKeyLifeMs = 2 * 60 * 60 * 1_000;
const secretPath = `kube-system/${sharedSecretName}`;
/** An API server that has just started may be slow to answer. */
const uploadLimitMs = 60_000;

export function newCertificateKey(): string {
  return randomBytes(32).toString("hex");
}

const uploadedFiles = [...sharedFiles, ...encryptionFiles];

/** An external CA has no key file. */
function mayLack(file: string): boolean {
  return encryptionFiles.includes(file) || (file !== "sa.key" && file.endsWith(".key"));
}

/** A Secret's keys cannot contain a slash. */
function secretKey(file: string): string {
  return file.replace("/", "-");
}

/**
 * The API server of release 0.8 cannot decrypt with the cluster's generated keys, and its `join` does not know that. It does need
 * `sa.key`, so it stops before its first change if that has this other name.
 */
const hiddenKey = "sa.key.after-0.8";

/** With an encryption configuration that a flag names, release 0.8 gets the file when it joins. */
function excludesEarlierRelease(files: MachineFiles): boolean {
  const configuration = findSettings(files.settings)?.cluster.extraArgs?.["apiserver"]?.["encryption-provider-config"];
  return keyringTextOf(files) !== undefined && configuration === undefined;
}

/** For a Secret that was uploaded before the cluster had generated its keys. */
export async function excludeEarlierRelease(client: ApiClient, files: MachineFiles): Promise<void> {
  if (!excludesEarlierRelease(files)) return;
  const found = await client.get(resources.secrets, secretPath);
  if (!found.ok && found.status.code !== 404) throw refused(secretPath, found.status);
  const sealed = found.ok ? found.object.data?.["sa.key"] : undefined;
  if (!found.ok || sealed === undefined) return;
  const { resourceVersion } = found.object.metadata;
  const patch = { metadata: { resourceVersion }, data: { "sa.key": null, [hiddenKey]: sealed } };
  const patched = await client.patch(resources.secrets, secretPath, patch, { type: "merge" });
  if (!patched.ok && ![404, 409].includes(patched.status.code))
    throw refused(`to update ${secretPath}`, patched.status);
}

export function sharedSecret(files: MachineFiles, certificateKey: string): Secret {
  const nameOf = (file: string): string =>
    file === "sa.key" && excludesEarlierRelease(files) ? hiddenKey : secretKey(file);
  const data = Object.fromEntries(
    uploadedFiles
      .filter((file) => existsSync(files.pki(file)) || !mayLack(file))
      .map((file) => [nameOf(file), seal(readFileSync(files.pki(file)), keyOfText(certificateKey))]),
  );
  return { apiVersion: "v1", kind: "Secret", metadata: { name: sharedSecretName, namespace: "kube-system" }, data };
}

/**
 * Uploads the Secret for two hours. As with kubeadm, it is owned by a bootstrap token that has no other use: the token
 * cleaner deletes the token, and the garbage collector the Secret. Throws AppError `machine.bad-key` or
 * `machine.refused`.
 */
export async function uploadCerts(
  client: ApiClient,
  files: MachineFiles,
  certificateKey: string,
  nowMs: number,
): Promise<void> {
  const secret = sharedSecret(files, certificateKey);
  const description = `expires the Secret ${sharedSecretName}`;
  const terms = { expiresMs: nowMs + certificateKeyLifeMs, description, usages: [], groups: [] };
  const owner = await replace(client, tokenSecret(newJoinToken(), terms));
  const { name = "", uid = "" } = owner.metadata;
  const ownerReferences = [{ apiVersion: "v1", kind: "Secret", name, uid }];
  try {
    await replace(client, { ...secret, metadata: { ...secret.metadata, ownerReferences } });
  } catch (error) {
    await client.delete(resources.secrets, `kube-system/${name}`, { uid });
    throw error;
  }
}

/** Unlike a merge, this leaves no entry that was sealed with an earlier key. */
async function replace(client: ApiClient, secret: Secret): Promise<Secret> {
  const what = `the Secret ${secret.metadata.name}`;
  const written = await eventually(`answer about ${what}`, uploadLimitMs, async () => {
    const created = await client.create(resources.secrets, secret);
    return created.ok || created.status.reason !== "AlreadyExists" ? created : client.update(resources.secrets, secret);
  });
  if (!written.ok) throw refused(what, written.status);
  return written.object;
}

/**
 * Deletes the Secret two hours after the API server recorded its last change. This covers one that an earlier release uploaded
 * without an owner, and one whose uploader's clock was ahead.
 */
export async function expireSharedSecret(client: ApiClient, nowMs: number): Promise<void> {
  const found = await client.get(resources.secrets, secretPath);
  if (!found.ok && found.status.code !== 404) throw refused(secretPath, found.status);
  if (!found.ok) return;
  const { creationTimestamp, managedFields = [], uid, resourceVersion } = found.object.metadata;
  const changes = [creationTimestamp, ...managedFields.map(({ time }) => time)];
  if (changes.some((time) => nowMs < Date.parse(time ?? "") + certificateKeyLifeMs)) return;
  const deleted = await client.delete(resources.secrets, secretPath, { uid, resourceVersion });
  if (!deleted.ok && ![404, 409].includes(deleted.status.code))
    throw refused(`to delete ${secretPath}`, deleted.status);
}

/** The Secret's files by their paths under pki/. Throws AppError `machine.bad-key` when the key does not decrypt it. */
export function readSharedSecret(secret: Secret, certificateKey: string): Readonly<Record<string, string>> {
  const key = keyOfText(certificateKey);
  const texts: Record<string, string> = {};
  for (const file of uploadedFiles) {
    const sealed = secret.data?.[secretKey(file)] ?? (file === "sa.key" ? secret.data?.[hiddenKey] : undefined);
    if (sealed === undefined && mayLack(file)) continue;
    if (sealed === undefined) throw new AppError("machine.bad-key", `the Secret ${sharedSecretName} lacks ${file}`);
    texts[file] = open(sealed, key);
  }
  return texts;
}

function keyOfText(text: string): Buffer {
  if (/^[0-9a-f]{64}$/i.test(text.trim())) return Buffer.from(text.trim(), "hex");
  throw new AppError("machine.bad-key", "a certificate key must have 64 hexadecimal digits");
}
