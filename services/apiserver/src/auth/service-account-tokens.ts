// Service account tokens: their claims, issuing by TokenRequest, and validation. A bound token becomes invalid when its
// service account, pod, Secret or node is deleted; these are looked up on every use.
import type { Clock, Entropy } from "@keelson/ports";
import { childAt, type KubeObject, stringAt } from "@keelson/api";
import type { UserInfo } from "@keelson/rest";
import { uuid } from "../ids.ts";
import type { TokenKeys } from "../world.ts";
import type { Authentication } from "./authentication.ts";

export type BoundObject = { readonly kind: string; readonly name: string; readonly uid: string };

export type TokenRequestInput = {
  readonly namespace: string;
  readonly account: { readonly name: string; readonly uid: string };
  readonly audiences: readonly string[];
  readonly seconds: number;
  readonly bound: BoundObject | undefined;
  /** Node that the bound pod runs on. */
  readonly node: { readonly name: string; readonly uid: string } | undefined;
};

/** `id` is the `jti` claim. */
export type IssuedToken = { readonly token: string; readonly id: string; readonly expirationMs: number };

export interface TokenAuthenticator {
  /** `audiences` defaults to the API server's own. */
  authenticate(token: string, audiences: readonly string[] | undefined): Promise<Authentication>;
  issue(input: TokenRequestInput): Promise<IssuedToken>;
}

export type TokenOptions = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly keys: TokenKeys;
  /** The first is used for new tokens; all are accepted. */
  readonly issuers: readonly string[];
  readonly audiences: readonly string[];
  /** Looks an object up by its resource; undefined when there is none. */
  readonly lookup: (
    resource: "serviceaccounts" | "pods" | "secrets" | "nodes",
    namespace: string,
    name: string,
  ) => Promise<KubeObject | undefined>;
};

const leewaySeconds = 10;
const tokenSecretType = "kubernetes.io/service-account-token";
/** Makes the token of such a Secret invalid until the label is removed. */
const invalidSinceLabel = "kubernetes.io/legacy-token-invalid-since";

export function createTokenAuthenticator(options: TokenOptions): TokenAuthenticator {
  return {
    issue: (input) => issue(input, options),
    authenticate: async (token, audiences) => {
      const claims = await options.keys.verify(token);
      if (claims === undefined) return { ok: false, reason: "invalid bearer token" };
      return checkClaims(claims, audiences ?? options.audiences, options);
    },
  };
}

async function issue(input: TokenRequestInput, options: TokenOptions): Promise<IssuedToken> {
  const now = Math.floor(options.clock.wallMs() / 1000);
  const expires = now + input.seconds;
  const { bound, node } = input;
  const id = uuid(options.entropy.bytes(16));
  const token = await options.keys.sign({
    aud: input.audiences,
    exp: expires,
    iat: now,
    iss: options.issuers[0],
    jti: id,
    "kubernetes.io": {
      namespace: input.namespace,
      ...(node === undefined ? {} : { node: { name: node.name, ...(node.uid === "" ? {} : { uid: node.uid }) } }),
      ...(bound === undefined ? {} : { [bound.kind.toLowerCase()]: { name: bound.name, uid: bound.uid } }),
      serviceaccount: { name: input.account.name, uid: input.account.uid },
    },
    nbf: now,
    sub: `system:serviceaccount:${input.namespace}:${input.account.name}`,
  });
  return { token, id, expirationMs: expires * 1000 };
}

async function checkClaims(
  claims: Readonly<Record<string, unknown>>,
  audiences: readonly string[],
  options: TokenOptions,
): Promise<Authentication> {
  const refuse = (reason: string): Authentication => ({ ok: false, reason });
  const now = options.clock.wallMs() / 1000;
  if (!options.issuers.includes(stringAt(claims, "iss"))) return refuse("unknown issuer");
  const { exp, nbf, aud } = claims;
  if (typeof exp !== "number" || now > exp + leewaySeconds) return refuse("the token has expired");
  if (typeof nbf === "number" && now + leewaySeconds < nbf) return refuse("the token is not valid yet");
  const given = Array.isArray(aud) ? aud : [aud];
  if (!audiences.some((audience) => given.includes(audience))) return refuse("the token is for another audience");
  const own = childAt(claims, "kubernetes.io");
  const account = childAt(own, "serviceaccount");
  const namespace = stringAt(own, "namespace");
  const name = stringAt(account, "name");
  if (claims["sub"] !== `system:serviceaccount:${namespace}:${name}` || name === "" || namespace === "")
    return refuse("malformed claims");
  const stored = await options.lookup("serviceaccounts", namespace, name);
  if (stored === undefined || stored.metadata.uid !== stringAt(account, "uid"))
    return refuse("the service account no longer exists");
  const extra: Record<string, readonly string[]> = {};
  if (typeof claims["jti"] === "string") extra["authentication.kubernetes.io/credential-id"] = [`JTI=${claims["jti"]}`];
  for (const kind of ["pod", "secret", "node"] as const) {
    const bound = childAt(own, kind);
    if (bound === undefined) continue;
    const uid = stringAt(bound, "uid");
    // In a pod-bound token the node is informational and need not exist any more.
    if (kind !== "node" || childAt(own, "pod") === undefined) {
      const object = await options.lookup(`${kind}s`, kind === "node" ? "" : namespace, stringAt(bound, "name"));
      if (object === undefined || object.metadata.uid !== uid)
        return refuse(`the ${kind} the token is bound to no longer exists`);
      if (object["type"] === tokenSecretType && (object.metadata.labels?.[invalidSinceLabel] ?? "") !== "")
        return refuse(`the token's Secret has the label ${invalidSinceLabel}`);
    }
    if (kind === "secret") continue;
    extra[`authentication.kubernetes.io/${kind}-name`] = [stringAt(bound, "name")];
    if (uid !== "") extra[`authentication.kubernetes.io/${kind}-uid`] = [uid];
  }
  const pod = childAt(own, "pod");
  return {
    ok: true,
    pod: pod && { namespace, name: stringAt(pod, "name"), uid: stringAt(pod, "uid") },
    user: serviceAccountUser(namespace, name, stringAt(account, "uid"), extra),
    audiences: audiences.filter((audience) => given.includes(audience)),
  };
}

/** The user info of a service account. */
function serviceAccountUser(
  namespace: string,
  name: string,
  uid: string,
  extra: Readonly<Record<string, readonly string[]>>,
): UserInfo {
  return {
    name: `system:serviceaccount:${namespace}:${name}`,
    uid,
    groups: ["system:serviceaccounts", `system:serviceaccounts:${namespace}`],
    extra,
  };
}
