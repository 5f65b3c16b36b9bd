// Bootstrap tokens (`id.secret`), which a joining machine uses to request its certificate and to verify the cluster
// information. Each is stored as a Secret. Names and rules are upstream's.
import { decodeBase64Loose, strictText } from "@keelson/base";
import { isJsonObject } from "../object/json.ts";
import type { ObjectLike } from "../plan/resource-type.ts";
import { parseTime } from "../values/time.ts";

export const bootstrapTokens = {
  secretType: "bootstrap.kubernetes.io/token",
  namespace: "kube-system",
  /** The prefix of the token id in the Secret's name. */
  namePrefix: "bootstrap-token-",
} as const;

export type BootstrapToken = {
  readonly id: string;
  readonly secret: string;
  /** Undefined if the token never expires. An invalid time counts as expired. */
  readonly expiresMs: number | undefined;
  readonly mayAuthenticate: boolean;
  readonly maySign: boolean;
  /** The groups of the token's user; undefined if any of them is not allowed. */
  readonly groups: readonly string[] | undefined;
};

type SecretLike = ObjectLike & { readonly type?: unknown; readonly data?: unknown };

const everybody = "system:bootstrappers";
const groupPattern = /^system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]$/;

/** The two parts of `id.secret`; undefined for any other text. */
export function splitBootstrapToken(text: string): { readonly id: string; readonly secret: string } | undefined {
  const [, id, secret] = /^([a-z0-9]{6})\.([a-z0-9]{16})$/.exec(text) ?? [];
  return id === undefined || secret === undefined ? undefined : { id, secret };
}

/** Parses the Secret. Undefined if it is not a bootstrap token or is being deleted. */
export function bootstrapTokenOf(object: SecretLike | undefined): BootstrapToken | undefined {
  if (object?.metadata?.namespace !== bootstrapTokens.namespace) return undefined;
  const { type, data, metadata } = object;
  if (type !== bootstrapTokens.secretType || !isJsonObject(data)) return undefined;
  const read = (key: string): string => {
    const value = data[key];
    const bytes = typeof value === "string" ? decodeBase64Loose(value) : undefined;
    return (bytes === undefined ? undefined : strictText(bytes)) ?? "";
  };
  const [id, secret, expiration] = [read("token-id"), read("token-secret"), read("expiration")];
  if (metadata?.deletionTimestamp !== undefined) return undefined;
  return {
    id,
    secret,
    expiresMs: expiration === "" ? undefined : (parseTime(expiration) ?? Number.NEGATIVE_INFINITY),
    mayAuthenticate: read("usage-bootstrap-authentication") === "true",
    maySign: read("usage-bootstrap-signing") === "true" && id !== "" && secret !== "",
    groups: groupsOf(read("auth-extra-groups")),
  };
}

export function hasExpired({ expiresMs }: BootstrapToken, nowMs: number): boolean {
  return expiresMs !== undefined && expiresMs <= nowMs;
}

function groupsOf(extra: string): readonly string[] | undefined {
  const named = extra === "" ? [] : extra.split(",");
  if (!named.every((group) => groupPattern.test(group))) return undefined;
  return [...new Set([everybody, ...named])].sort();
}
