// The keys that an installer generates for Secrets, and their file: an EncryptionConfiguration that kube-apiserver reads too.
// A keyring only grows. Old keys stay, because the history and snapshots hold values that were encrypted with them.
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError, documentText } from "@keelson/base";

/** The name of the file, in a cluster's PKI directory. */
export const keyringFileName = "encryption-config.json";

/** `name` is `keelson-NUMBER-RANDOM`, so that two keys never share one. `secret` is 32 bytes in base64. */
export type EncryptionKey = { readonly name: string; readonly secret: string };

export type Keyring = {
  /** All of them decrypt. The oldest is first. */
  readonly keys: readonly EncryptionKey[];
  /** The name of the key that encrypts. Without one, Secrets are written in plain text. */
  readonly active: string | undefined;
};

export const emptyKeyring: Keyring = { keys: [], active: undefined };

const keyBytes = 32;
const keyName = /^keelson-(\d+)-[0-9a-f]+$/;

/** The keyring of a new cluster: one key, which encrypts. */
function newKeyring(): Keyring {
  return withNewestKeyActive(withNewKey(emptyKeyring));
}

/** Adds a key that only decrypts. */
export function withNewKey({ keys, active }: Keyring): Keyring {
  const number = Math.max(0, ...keys.map(({ name }) => keyNumber(name))) + 1;
  const name = `keelson-${number}-${randomBytes(4).toString("hex")}`;
  return { keys: [...keys, { name, secret: randomBytes(keyBytes).toString("base64") }], active };
}

/** Call it only when every API server can decrypt with the newest key. */
export function withNewestKeyActive({ keys }: Keyring): Keyring {
  return { keys, active: keys.at(-1)?.name };
}

/** Returns the keys of all `keyrings`, of which the newest active one encrypts. Their order does not matter. */
export function mergeKeyrings(...keyrings: readonly Keyring[]): Keyring {
  const byName = new Map(keyrings.flatMap(({ keys }) => keys).map((key) => [key.name, key]));
  const keys = [...byName.values()].toSorted((a, b) => compareNames(a.name, b.name));
  return { keys, active: keys.findLast(({ name }) => keyrings.some(({ active }) => active === name))?.name };
}

function compareNames(a: string, b: string): number {
  return keyNumber(a) - keyNumber(b) || (a < b ? -1 : 1);
}

function keyNumber(name: string): number {
  return Number(keyName.exec(name)?.[1]);
}

/** The provider `identity` reads what was stored before encryption began, or was imported. `keyring` must have a key. */
export function renderKeyring({ keys, active }: Keyring): string {
  const first = keys.filter(({ name }) => name === active);
  const others = keys.filter(({ name }) => name !== active).toReversed();
  const aesgcm = { aesgcm: { keys: [...first, ...others] } };
  const identity = { identity: {} };
  const providers = active === undefined ? [identity, aesgcm] : [aesgcm, identity];
  const configuration = {
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [{ resources: ["secrets"], providers }],
  };
  return `${JSON.stringify(configuration, undefined, 2)}\n`;
}

type Provider = { readonly aesgcm?: { readonly keys: readonly EncryptionKey[] } };

/** Reads what `renderKeyring` wrote. Throws AppError `file.invalid`, which names `source` and never quotes the text. */
export function parseKeyring(text: string, source: string): Keyring {
  const advice = "put back the copy of another control plane or of a backup";
  const invalid = new AppError("file.invalid", `${source} is not the file of keys that Keelson generated: ${advice}`);
  try {
    const { resources } = JSON.parse(text) as { resources: readonly { providers: readonly Provider[] }[] };
    const providers = resources[0]?.providers ?? [];
    const keys = providers.flatMap(({ aesgcm }) => aesgcm?.keys ?? []).map(({ name, secret }) => ({ name, secret }));
    if (keys.length === 0 || !keys.every(isGeneratedKey)) throw invalid;
    return mergeKeyrings({ keys, active: providers[0]?.aesgcm?.keys[0]?.name });
  } catch {
    throw invalid; // the message of JSON.parse quotes its input
  }
}

function isGeneratedKey({ name, secret }: EncryptionKey): boolean {
  return keyName.test(name) && Buffer.from(secret, "base64").length === keyBytes;
}

/** A missing file is an empty keyring. Throws AppError `file.invalid`. */
export function readKeyring(path: string): Keyring {
  try {
    return parseKeyring(documentText(readFileSync(path)) ?? "", path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return emptyKeyring;
    throw error;
  }
}

/** Merges `keyring` into the file, so that no write drops a key or returns to an older one. Returns the file's keyring. */
export function addToKeyringFile(path: string, keyring: Keyring): Keyring {
  const merged = mergeKeyrings(readKeyring(path), keyring);
  if (merged.keys.length > 0) writeWhole(path, renderKeyring(merged));
  return merged;
}

/** Generates the file unless it exists, and tells whether it did. No API server may be running without the file. */
export function ensureKeyringFile(path: string): boolean {
  if (readKeyring(path).keys.length > 0) return false;
  addToKeyringFile(path, newKeyring());
  return true;
}
