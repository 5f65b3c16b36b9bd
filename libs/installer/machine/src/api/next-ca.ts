// In a scheduled rotation all control-plane machines must agree on the next CA: the first that needs it publishes it as a Secret,
// and the others read that. It is encrypted with the key of the current CA, so decrypting it grants no new signing rights.
import { createPrivateKey, hkdfSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { resources, type Secret } from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import { type CaFiles, certificatesIn, createCa, type FindNextCa, fingerprintOf, type KeyPair } from "@keelson/pki";
import { refused } from "./api-access.ts";
import { open, seal } from "./sealed.ts";

/** These names are stored, so they cannot change. */
const stored = { dataKey: "heir", label: "keelson.dev/heir-of", prefix: "keelson-heir-of", keyInfo: "keelson heir" };
const namespace = "kube-system";

export function nextCaInCluster(client: ApiClient, nowMs: number): FindNextCa {
  return async ({ name: caName, commonName }, signer, own) => {
    const name = secretNameOf(caName, signer.certificate);
    const known = await find(client, name);
    if (known !== undefined) return decrypt(known, signer);
    const next = own ?? (await createCa(commonName, nowMs));
    const secret: Secret = {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name, namespace, labels: { [stored.label]: caName } },
      immutable: true,
      data: { [stored.dataKey]: seal(Buffer.from(JSON.stringify(next)), encryptionKey(signer)) },
    };
    const created = await client.create(resources.secrets, secret);
    if (created.ok) return next;
    // Another machine was first.
    const theirs = created.status.reason === "AlreadyExists" ? await find(client, name) : undefined;
    if (theirs === undefined) throw refused(`the Secret ${name}`, created.status);
    return decrypt(theirs, signer);
  };
}

/** The key of a CA that is no longer trusted must not decrypt anything. */
export async function removeObsoleteNextCas(client: ApiClient, cas: readonly CaFiles[]): Promise<void> {
  const all = await client.list(resources.secrets, { namespace, labelSelector: stored.label });
  if (!all.ok) throw refused("the list of next CAs", all.status);
  const wanted = cas.flatMap(({ name, certificateFile }) =>
    certificatesIn(readFileSync(certificateFile, "utf8")).map((certificate) => secretNameOf(name, certificate)),
  );
  for (const { metadata } of all.object.items)
    if (!wanted.includes(metadata.name ?? "")) await client.delete(resources.secrets, `${namespace}/${metadata.name}`);
}

/** Named after the CA that it replaces, so each rotation has one. */
function secretNameOf(caName: string, certificate: string): string {
  return `${stored.prefix}-${caName}-${fingerprintOf(certificate).slice(0, 16)}`;
}

async function find(client: ApiClient, name: string): Promise<Secret | undefined> {
  const found = await client.get(resources.secrets, `${namespace}/${name}`);
  if (found.ok) return found.object;
  if (found.status.code === 404) return undefined;
  throw refused(`the Secret ${name}`, found.status);
}

/** Throws AppError `machine.bad-key` unless it was encrypted with the signer's key. */
function decrypt({ data = {} }: Secret, signer: KeyPair): KeyPair {
  return JSON.parse(open(data[stored.dataKey] ?? "", encryptionKey(signer))) as KeyPair;
}

function encryptionKey({ key }: KeyPair): Buffer {
  const secret = createPrivateKey(key).export({ type: "pkcs8", format: "der" });
  return Buffer.from(hkdfSync("sha256", secret, "", stored.keyInfo, 32));
}
