// Tries an EncryptionConfiguration on stored values without a server, to learn whether a server with it could read them.
// It calls no KMS plugin: the plugin's socket is on the cluster's machines, and another program may have that path here.
import { decodeStored } from "@keelson/api";
import { AppError, startsWithBytes, text, utf8 } from "@keelson/base";
import type { Ciphers, Clock, Entropy } from "@keelson/ports";
import { offline } from "../offline-world.ts";
import type { EncryptedResources } from "../encryption/config.ts";
import { encryptedPrefix } from "../encryption/provider.ts";
import { Transformer } from "../encryption/transformer.ts";

export type StoredValue = { readonly key: Uint8Array; readonly value: Uint8Array };

/** Values that were stored in the same way. `provider` is such as `aesgcm:v1:key1`, or `identity`. */
export type ValueGroup = { readonly provider: string; count: number; readonly firstKey: string };

export type DecryptionCheck = {
  /** The number of encrypted values that gave an object. */
  readonly decrypted: number;
  readonly unreadable: readonly ValueGroup[];
  /** These are values of a KMS plugin that the configuration names. */
  readonly untried: readonly ValueGroup[];
};

type Tools = { readonly ciphers: Ciphers; readonly entropy: Entropy; readonly clock: Clock };

const objectsPrefix = utf8("/registry/");
const providerNameBytesMax = 128;

/** Only the values of API objects count. An empty `config` stands for a server without encryption. */
export async function checkDecryption(
  config: readonly EncryptedResources[],
  values: Iterable<StoredValue> | AsyncIterable<StoredValue>,
  { defaultConfig = [], ...tools }: Tools & { readonly defaultConfig?: readonly EncryptedResources[] | undefined },
): Promise<DecryptionCheck> {
  const plugins = config.flatMap(({ providers }) => providers.flatMap((one) => (one.kind === "kms" ? one.name : [])));
  // A resource that has only plugins still rejects plain text, so a provider without keys takes each one's place.
  const withoutPlugins = config.map(({ resources, providers }) => ({
    resources,
    providers: providers.map((one) => (one.kind === "kms" ? ({ kind: "aesgcm", keys: [] } as const) : one)),
  }));
  const transformer = new Transformer(withoutPlugins, { ...tools, rpcClient: offline.rpcClient }, () => defaultConfig);
  const groups = { unreadable: new Map<string, ValueGroup>(), untried: new Map<string, ValueGroup>() };
  let decrypted = 0;
  for await (const { key, value } of values) {
    if (!startsWithBytes(key, objectsPrefix)) continue;
    const provider = providerOf(value);
    const needsPlugin = plugins.some((name) => provider === `kms:v2:${name}`);
    if (!needsPlugin && isReadable(transformer, { key, value })) {
      if (provider !== "identity") decrypted++;
      continue;
    }
    const failed = needsPlugin ? groups.untried : groups.unreadable;
    const group = failed.get(provider) ?? { provider, count: 0, firstKey: text(key) };
    group.count++;
    failed.set(provider, group);
  }
  return { decrypted, unreadable: [...groups.unreadable.values()], untried: [...groups.untried.values()] };
}

function providerOf(value: Uint8Array): string {
  if (!startsWithBytes(value, encryptedPrefix)) return "identity";
  const head = text(value.subarray(encryptedPrefix.length, encryptedPrefix.length + providerNameBytesMax));
  return /^\w+:v\d+:[ -9;-~]*(?=:)/.exec(head)?.[0] ?? "an unknown provider";
}

function isReadable(transformer: Transformer, { key, value }: StoredValue): boolean {
  try {
    const result = transformer.decrypt(key, value);
    if (result instanceof Promise) return false;
    // AES-CBC is not authenticated: with a wrong key, one value in 256 has valid padding and decrypts to noise.
    return result.value === value || decodeStored(result.value).ok;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return false;
  }
}
