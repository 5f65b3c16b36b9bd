// The transformer: selects the providers for each key from the EncryptionConfiguration, and encrypts and decrypts
// values. The configuration can be replaced at any time.
import { AppError, startsWithBytes, text, utf8 } from "@keelson/base";
import { builtinKinds, storagePrefix } from "@keelson/api";
import { resourceOfKey } from "@keelson/wire";
import type { EncryptedResources } from "./config.ts";
import { type KmsTools, KmsV2 } from "./kms-provider.ts";
import { type Decrypted, encryptedPrefix, identityProvider, keyedProvider, type Provider } from "./provider.ts";

type Rule = { readonly resources: readonly string[]; readonly providers: readonly Provider[] };

/** Returns the present --default-encryption-config, as the same array for as long as it has not changed. */
export type DefaultConfig = () => readonly EncryptedResources[];

const noConfig: readonly EncryptedResources[] = [];

export class Transformer {
  readonly #tools: KmsTools;
  readonly #readDefault: DefaultConfig;
  #default = noConfig;
  #rules: readonly Rule[] = [];
  /** Providers by the resource's name in the store. */
  #chosen = new Map<string, readonly Provider[]>();
  #plugins = new Map<string, KmsV2>();

  constructor(config: readonly EncryptedResources[], tools: KmsTools, readDefault: DefaultConfig = () => noConfig) {
    this.#tools = tools;
    this.#readDefault = readDefault;
    this.#default = readDefault();
    this.use(config);
  }

  /** Switches to this configuration. */
  use(config: readonly EncryptedResources[]): void {
    const before = this.#plugins;
    this.#plugins = new Map();
    this.#rules = config.map(({ resources, providers }) => ({
      resources,
      providers: providers.map((provider) => {
        if (provider.kind === "identity") return identityProvider;
        if (provider.kind !== "kms") return keyedProvider(provider, this.#tools);
        // An unchanged plugin keeps its cache of decrypted seeds.
        const id = JSON.stringify(provider);
        const plugin = this.#plugins.get(id) ?? before.get(id) ?? new KmsV2(provider, this.#tools);
        this.#plugins.set(id, plugin);
        return plugin;
      }),
    }));
    this.#chosen = new Map();
    for (const [id, plugin] of before) if (!this.#plugins.has(id)) plugin.close();
  }

  get usesKms(): boolean {
    return this.#plugins.size > 0;
  }

  /** Checks every KMS plugin, and returns the problems of those that are not healthy. */
  async checkPlugins(): Promise<readonly string[]> {
    const problems = await Promise.all([...this.#plugins.values()].map((plugin) => plugin.check()));
    return problems.filter((problem) => problem !== undefined);
  }

  /** Makes the next `decrypt` of this key's value judge staleness by the key that would encrypt it now. */
  async confirmKey(key: Uint8Array): Promise<void> {
    this.#reloadDefault(key);
    const [first] = this.#providersOf(key);
    if (first instanceof KmsV2 && !first.isFailing) await first.check();
  }

  /** False if values of this key are stored as they are. Secrets can get a key at any time. */
  covers(key: Uint8Array): boolean {
    return this.#providersOf(key).length > 0 || resourceOfKey(key) === "secrets";
  }

  encrypt(key: Uint8Array, value: Uint8Array): Uint8Array | Promise<Uint8Array> {
    this.#reloadDefault(key);
    return this.#providersOf(key)[0]?.encrypt(key, value) ?? value;
  }

  /**
   * Returns the plaintext. Fails with `store.sealed` if no provider can decrypt the value, and with a retryable error
   * if a KMS plugin does not respond.
   */
  decrypt(key: Uint8Array, value: Uint8Array): Decrypted | Promise<Decrypted> {
    const providers = this.#providersOf(key);
    // Most values are not encrypted and need not be.
    if (providers.length === 0 && !startsWithBytes(value, encryptedPrefix)) return { value, isStale: false };
    const fitting = providers.flatMap((provider, index) =>
      startsWithBytes(value, provider.prefix) ? [{ provider, isOld: index > 0 }] : [],
    );
    for (const { provider, isOld } of fitting) {
      const decrypted = provider.decrypt(key, value);
      if (decrypted instanceof Promise)
        return decrypted.then((found) => {
          if (found === undefined) throw sealed(key);
          return { value: found.value, isStale: found.isStale || isOld };
        });
      if (decrypted !== undefined) return { value: decrypted.value, isStale: decrypted.isStale || isOld };
    }
    // Another server may have begun to use a key that this one has not read yet.
    if (this.#reloadDefault(key)) return this.decrypt(key, value);
    // The value was written before encryption was enabled, and the configuration has no identity provider.
    throw sealed(key);
  }

  /**
   * Tells whether the default configuration has changed. It is read whenever the outcome depends on it, and not on a timer:
   * an installer that has written the file knows that this server uses it.
   */
  #reloadDefault(key: Uint8Array): boolean {
    if (resourceOfKey(key) !== "secrets") return false;
    const before = this.#default;
    this.#default = this.#readDefault();
    if (this.#default === before) return false;
    this.#chosen.delete("secrets");
    return true;
  }

  /** The default providers of Secrets. After the user's, only their keys count, and only to decrypt. */
  #withDefault(own: readonly Provider[]): readonly Provider[] {
    const configs = this.#default.filter(({ resources }) => resources.includes("secrets"));
    const defaults = configs
      .flatMap(({ providers }) => providers)
      .flatMap((provider) => {
        if (provider.kind === "identity") return own.length === 0 ? [identityProvider] : [];
        return provider.kind === "kms" ? [] : [keyedProvider(provider, this.#tools)];
      });
    return [...own, ...defaults];
  }

  #providersOf(key: Uint8Array): readonly Provider[] {
    const stored = resourceOfKey(key);
    let providers = this.#chosen.get(stored);
    if (providers === undefined) {
      providers = this.#choose(namesOf(stored));
      if (stored === "secrets") providers = this.#withDefault(providers);
      this.#chosen.set(stored, providers);
    }
    return providers;
  }

  /** The providers configured for the resource itself, else for its group, else for all resources. */
  #choose(names: readonly GroupResource[]): readonly Provider[] {
    const patterns = [
      names.map(({ group, resource }) => (group === "" ? resource : `${resource}.${group}`)),
      names.map(({ group }) => `*.${group}`),
      names.length === 0 ? [] : ["*.*"],
    ];
    for (const wanted of patterns) {
      const rules = this.#rules.filter(({ resources }) => resources.some((name) => wanted.includes(name)));
      if (rules.length > 0) return rules.flatMap(({ providers }) => providers);
    }
    return [];
  }
}

function sealed(key: Uint8Array): AppError {
  return new AppError("store.sealed", `unable to transform key ${JSON.stringify(text(key))}: no matching prefix found`);
}

type GroupResource = { readonly group: string; readonly resource: string };

const builtins: ReadonlyMap<string, readonly GroupResource[]> = Map.groupBy(
  builtinKinds.all.filter(({ keyPrefix }) => keyPrefix !== ""),
  (kind) => resourceOfKey(utf8(`${storagePrefix(kind)}x`)),
);

/** The API names of a stored resource; empty for keys that are not API objects. */
function namesOf(stored: string): readonly GroupResource[] {
  const known = builtins.get(stored);
  if (known !== undefined) return known;
  const [group = "", resource = ""] = stored.split("/");
  return group.includes(".") && resource !== "" ? [{ group, resource }] : [];
}
