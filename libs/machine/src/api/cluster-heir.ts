// One heir of each authority for all control-plane machines: the first one that needs it publishes it as a Secret, and the others
// take that. It is sealed with the key of the authority that it follows, which those machines have and nobody else: who can open it
// could sign before.
import { createPrivateKey, hkdfSync, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { resources, type Secret } from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import { type AuthorityFiles, certificatesIn, createAuthority, type FindHeir, type KeyPair } from "@keelson/pki";
import { refused } from "./api-access.ts";
import { open, seal } from "./sealed.ts";

const namespace = "kube-system";
const dataKey = "heir";
const label = "keelson.dev/heir-of";

export function heirInCluster(client: ApiClient, nowMs: number): FindHeir {
  return async ({ name: authority, commonName }, signer, own) => {
    const name = secretNameOf(authority, signer.certificate);
    const known = await find(client, name);
    if (known !== undefined) return heirIn(known, signer);
    const heir = own ?? (await createAuthority(commonName, nowMs));
    const sealed = seal(Buffer.from(JSON.stringify(heir)), sealingKey(signer));
    const secret: Secret = {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name, namespace, labels: { [label]: authority } },
      immutable: true,
      data: { [dataKey]: sealed },
    };
    const created = await client.create(resources.secrets, secret);
    if (created.ok) return heir;
    // Another machine was first.
    const theirs = created.status.reason === "AlreadyExists" ? await find(client, name) : undefined;
    if (theirs === undefined) throw refused(`the Secret ${name}`, created.status);
    return heirIn(theirs, signer);
  };
}

/** The key of an authority that nobody trusts any more must not open anything. */
export async function removeOldHeirs(client: ApiClient, authorities: readonly AuthorityFiles[]): Promise<void> {
  const all = await client.list(resources.secrets, { namespace, labelSelector: label });
  if (!all.ok) throw refused("the heirs of authorities", all.status);
  const wanted = authorities.flatMap(({ name, certificateFile }) =>
    certificatesIn(readFileSync(certificateFile, "utf8")).map((certificate) => secretNameOf(name, certificate)),
  );
  for (const { metadata } of all.object.items)
    if (!wanted.includes(metadata.name ?? "")) await client.delete(resources.secrets, `${namespace}/${metadata.name}`);
}

/** Named after whom it follows, so that each succession has one. */
function secretNameOf(authority: string, certificate: string): string {
  const fingerprint = new X509Certificate(certificate).fingerprint256.replaceAll(":", "").toLowerCase();
  return `keelson-heir-of-${authority}-${fingerprint.slice(0, 16)}`;
}

async function find(client: ApiClient, name: string): Promise<Secret | undefined> {
  const found = await client.get(resources.secrets, `${namespace}/${name}`);
  if (found.ok) return found.object;
  if (found.status.code === 404) return undefined;
  throw refused(`the Secret ${name}`, found.status);
}

/** Throws AppError `machine.bad-key` for one that nobody with the authority's key has sealed. */
function heirIn({ data = {} }: Secret, signer: KeyPair): KeyPair {
  return JSON.parse(open(data[dataKey] ?? "", sealingKey(signer))) as KeyPair;
}

function sealingKey({ key }: KeyPair): Buffer {
  const secret = createPrivateKey(key).export({ type: "pkcs8", format: "der" });
  return Buffer.from(hkdfSync("sha256", secret, "", "keelson heir", 32));
}
