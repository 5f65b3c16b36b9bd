// Reads the EncryptionConfiguration file (--encryption-provider-config). A resource's first provider encrypts, and all
// of its providers can decrypt.
import { decodeBase64 } from "@keelson/base";
import { type ConfigFields, type ConfigResult, readConfigFile } from "@keelson/api";

export type KeyedProvider = {
  readonly kind: "aescbc" | "aesgcm" | "secretbox";
  /** The first key encrypts. */
  readonly keys: readonly { readonly name: string; readonly key: Uint8Array }[];
};

export type KmsProvider = {
  readonly kind: "kms";
  readonly name: string;
  /** `unix:///…`. */
  readonly endpoint: string;
  readonly timeoutMs: number;
};

export type ProviderConfig = KeyedProvider | KmsProvider | { readonly kind: "identity" };

export type EncryptedResources = {
  /** `secrets`, `deployments.apps`, `*.apps`, `*.` (the core group), `*.*`. */
  readonly resources: readonly string[];
  readonly providers: readonly ProviderConfig[];
};

const kinds = ["aesgcm", "aescbc", "secretbox", "identity", "kms"] as const;
const keyLengths = { aescbc: [16, 24, 32], aesgcm: [16, 24, 32], secretbox: [32] } as const;
const defaultTimeoutMs = 3_000;

export function readEncryptionConfig(source: string): ConfigResult<readonly EncryptedResources[]> {
  const expected = { group: "apiserver.config.k8s.io", kind: "EncryptionConfiguration", versions: ["v1"] };
  return readConfigFile(source, expected, (fields) => {
    const kmsNames = new Set<string>();
    const all = fields.children("resources").map((entry) => {
      const resources = entry.texts("resources");
      if (resources.length === 0) entry.refuse("resources", "Required value: resources cannot be empty");
      for (const [index, name] of resources.entries()) {
        const why = resourceProblem(name);
        if (why !== undefined) entry.refuse(`resources[${index}]`, `Invalid value: ${JSON.stringify(name)}: ${why}`);
      }
      const providers = entry.children("providers").flatMap((provider) => providerOf(provider, kmsNames) ?? []);
      if (providers.length === 0) entry.refuse("providers", "Required value: provider list cannot be empty");
      return { resources, providers };
    });
    if (all.length === 0) fields.refuse("resources", "Required value: at least one resource configuration is needed");
    return all;
  });
}

function resourceProblem(name: string): string | undefined {
  if (name !== name.toLowerCase()) return "resource name should not contain capital letters";
  if (name === "*") return "use '*.' to encrypt all the resources from core API group or *.* to encrypt all resources";
  if (/^events(\.events\.k8s\.io)?$/.test(name) || !/^(\*|[a-z0-9-]+)(\.[a-z0-9.*-]*)?$/.test(name))
    return name.startsWith("events") ? undefined : "must be resource or resource.group";
  const group = name.slice(name.indexOf(".") + 1);
  return name.includes(".") && group.includes("*") && name !== "*.*" ? "no such wildcard" : undefined;
}

function providerOf(fields: ConfigFields, kmsNames: Set<string>): ProviderConfig | undefined {
  const given = kinds.filter((kind) => fields.has(kind));
  const [kind] = given;
  if (kind === undefined || given.length > 1) {
    const why =
      kind === undefined ? "provider does not contain any of the expected providers" : "more than one provider";
    fields.refuse("", `Invalid value: ${why}: KMS, AESGCM, AESCBC, Secretbox, Identity`);
    return undefined;
  }
  const own = fields.child(kind);
  if (own === undefined || kind === "identity") return kind === "identity" ? { kind } : undefined;
  return kind === "kms" ? kmsOf(own, kmsNames) : { kind, keys: keysOf(own, kind) };
}

function keysOf(fields: ConfigFields, kind: KeyedProvider["kind"]): KeyedProvider["keys"] {
  const keys = fields.children("keys").map((entry) => {
    const name = entry.required("name");
    const secret = entry.required("secret");
    const decoded = decodeBase64(secret);
    const key = decoded.ok ? decoded.bytes : new Uint8Array(0);
    const lengths: readonly number[] = keyLengths[kind];
    // Never include the key in the message, which ends up in logs.
    if (secret !== "" && !decoded.ok) entry.refuse("secret", "Invalid value: secret must be base64 encoded");
    else if (secret !== "" && !lengths.includes(key.length))
      entry.refuse(
        "secret",
        `Invalid value: secret is not of the expected length, got ${key.length}, expected one of ${lengths.join(", ")}`,
      );
    return { name, key };
  });
  if (keys.length === 0) fields.refuse("keys", "Required value: keys cannot be empty");
  return keys;
}

function kmsOf(fields: ConfigFields, names: Set<string>): KmsProvider {
  fields.oneOf("apiVersion", ["v2"]);
  const name = fields.required("name");
  if (name.includes(":"))
    fields.refuse("name", `Invalid value: ${JSON.stringify(name)}: KMS provider name should not contain :`);
  if (names.has(name))
    fields.refuse("name", `Invalid value: ${JSON.stringify(name)}: KMS provider name must be unique`);
  names.add(name);
  const endpoint = fields.required("endpoint");
  if (endpoint !== "" && !/^unix:\/\/\/?[^/]/.test(endpoint))
    fields.refuse(
      "endpoint",
      `Invalid value: ${JSON.stringify(endpoint)}: unsupported scheme, endpoint must be unix:///path`,
    );
  const timeoutMs = fields.duration("timeout", defaultTimeoutMs);
  if (timeoutMs <= 0) fields.refuse("timeout", "Invalid value: timeout should be a positive value");
  return { kind: "kms", name, endpoint, timeoutMs };
}
