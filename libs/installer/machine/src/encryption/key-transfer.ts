// Passes the keyring and the recovery key from one control plane to another through the store, which also works with an
// external CA and through any firewall that lets the cluster run. The store never holds anything that reveals them:
//   1. A machine that lacks some writes a request with a new public key. The private key never leaves its memory.
//   2. Each agent answers with its files, encrypted to that public key.
// Requests and answers are sealed with a key that is derived from the service-account key. A store-only machine can write
// to the store but lacks that key, so it can neither get the files nor bring in its own.
import { randomUUID } from "node:crypto";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError, text, utf8 } from "@keelson/base";
import {
  addToKeyringFile,
  emptyKeyring,
  holderOf,
  keyringFileName,
  mergeKeyrings,
  parseKeyring,
  renderKeyring,
} from "@keelson/components/encryption";
import { type EtcdClient, prefixRange, type StoreEntry } from "@keelson/etcd-client";
import { createEnvelopeKeys, decryptWith, encryptTo, textOf } from "@keelson/pki";
import { eventually } from "../api/api-access.ts";
import { open, seal, sealingKey } from "../api/sealed.ts";
import type { MachineFiles } from "../files.ts";
import { backupPassphraseFile, encryptionFiles } from "../pki/shared-keys.ts";
import { answerLimitMs, requestLifeSeconds } from "./limits.ts";
import type { PublishedKeys } from "./published-keys.ts";

export const requestsPrefix = "/keelson/encryption/requests/";
const answersPrefix = "/keelson/encryption/answers/";

/** The texts of `encryptionFiles`, by their names. */
type KeyFiles = Readonly<Record<string, string | undefined>>;

type TransferStore = Pick<EtcdClient, "range" | "create" | "grantLease">;
type Request = { readonly publicKey: string; readonly lease: string };

export type KeySources = { readonly others: readonly PublishedKeys[]; readonly serviceAccountKey: string };

/**
 * Gets what `others` have and this machine lacks, and encrypts with the newest key that one of them encrypts with. Throws
 * AppError `machine.not-ready` if their agents do not answer.
 */
export async function followKeys(store: TransferStore, files: MachineFiles, sources: KeySources): Promise<void> {
  const own = readKeyFiles(files);
  if (lacksKeys(own, sources.others)) installKeyFiles(files, await fetchKeys(store, own, sources));
  for (const { active } of sources.others) addToKeyringFile(files.pki(keyringFileName), { keys: [], active });
}

function readKeyFiles(files: MachineFiles): KeyFiles {
  return Object.fromEntries(encryptionFiles.map((name) => [name, textOf(files.pki(name))]));
}

/** Adds to the machine's keyring. A recovery key that the machine has stays. */
function installKeyFiles(files: MachineFiles, received: KeyFiles): void {
  const passphrase = readKeyFiles(files)[backupPassphraseFile] ?? received[backupPassphraseFile];
  if (passphrase !== undefined) writeWhole(files.pki(backupPassphraseFile), passphrase);
  addToKeyringFile(files.pki(keyringFileName), keyringIn(received));
}

/** Tells whether one of `others` has a key or a recovery key that `own` lacks. */
function lacksKeys(own: KeyFiles, others: readonly PublishedKeys[]): boolean {
  const { keys } = holderOf("", keyringIn(own));
  const lacksPassphrase = own[backupPassphraseFile] === undefined;
  return others.some(
    (other) => (other.hasPassphrase && lacksPassphrase) || other.keys.some((key) => !keys.includes(key)),
  );
}

async function fetchKeys(
  store: TransferStore,
  own: KeyFiles,
  { others, serviceAccountKey }: KeySources,
): Promise<KeyFiles> {
  const transferKey = transferKeyOf(serviceAccountKey);
  const { publicKey, privateKey } = createEnvelopeKeys();
  const id = randomUUID();
  const lease = await store.grantLease(requestLifeSeconds);
  const request: Request = { publicKey, lease: String(lease) };
  await store.create(requestsPrefix + id, utf8(seal(Buffer.from(JSON.stringify(request)), transferKey)), { lease });
  const names = others.filter((other) => lacksKeys(own, [other])).map(({ name }) => name);
  return eventually(`encryption keys from ${names.join(" or ")}`, answerLimitMs, async () => {
    let merged = own;
    for (const answer of await entriesBelow(store, `${answersPrefix}${id}/`)) {
      const envelope = unseal(answer, transferKey);
      if (envelope !== undefined)
        merged = merge(merged, JSON.parse(await decryptWith(privateKey, envelope)) as KeyFiles);
    }
    return lacksKeys(merged, others) ? undefined : merged;
  });
}

/** Answers the requests that this machine, `name`, has not answered yet. */
export async function answerRequests(store: TransferStore, files: MachineFiles, name: string): Promise<void> {
  // This is polled, and a request that the member has yet to apply is found next time.
  const { from, end } = prefixRange(requestsPrefix);
  for (const entry of (await store.range(from, end, { serializable: true })).entries) {
    const transferKey = transferKeyOf(textOf(files.pki("sa.key")) ?? "");
    const request = unseal(entry, transferKey);
    const answerKey = `${answersPrefix}${text(entry.key).slice(requestsPrefix.length)}/${name}/`;
    if (request === undefined || (await entriesBelow(store, answerKey)).length > 0) continue;
    const { publicKey, lease } = JSON.parse(request) as Request;
    const envelope = await encryptTo(publicKey, JSON.stringify(readKeyFiles(files)));
    await store.create(answerKey, utf8(seal(Buffer.from(envelope), transferKey)), { lease: BigInt(lease) });
  }
}

function merge(own: KeyFiles, received: KeyFiles): KeyFiles {
  const keyring = mergeKeyrings(keyringIn(own), keyringIn(received));
  return {
    [keyringFileName]: keyring.keys.length === 0 ? undefined : renderKeyring(keyring),
    [backupPassphraseFile]: own[backupPassphraseFile] ?? received[backupPassphraseFile],
  };
}

function keyringIn(keyFiles: KeyFiles): ReturnType<typeof parseKeyring> {
  const source = keyFiles[keyringFileName];
  return source === undefined ? emptyKeyring : parseKeyring(source, keyringFileName);
}

/** Throws AppError `machine.not-ready` for an empty key, from which anybody could derive the same. */
function transferKeyOf(serviceAccountKey: string): Buffer {
  if (serviceAccountKey.trim() === "") throw new AppError("machine.not-ready", "pki/sa.key is missing");
  return sealingKey(serviceAccountKey, "key transfer");
}

/** Undefined if the entry is not from a control plane, or from one that is at another step of a CA rotation. */
function unseal({ value }: StoreEntry, key: Buffer): string | undefined {
  try {
    return open(text(value), key);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return undefined;
  }
}

async function entriesBelow(store: TransferStore, prefix: string): Promise<readonly StoreEntry[]> {
  const { from, end } = prefixRange(prefix);
  return (await store.range(from, end)).entries;
}
