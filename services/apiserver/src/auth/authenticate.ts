// Authenticates a request by client certificate or bearer token, and otherwise treats it as anonymous. An invalid
// credential is an error and never falls back to anonymous.
import type { Clock, HttpRequest } from "@keelson/ports";
import type { UserInfo } from "@keelson/rest";
import type { Authentication } from "./authentication.ts";
import type { TokenReader } from "./tokens/issuers.ts";
import type { TokenAuthenticator } from "./service-account-tokens.ts";

export const anonymous: UserInfo = { name: "system:anonymous", uid: "", groups: ["system:unauthenticated"], extra: {} };

export type AuthenticatorOptions = {
  readonly clock: Clock;
  readonly staticTokens: ReadonlyMap<string, UserInfo>;
  readonly serviceAccounts: TokenAuthenticator;
  /** Tried in order for tokens that the cluster did not issue. */
  readonly readers: readonly TokenReader[];
  /** Whether a request without credentials is allowed as anonymous at this path. */
  readonly mayBeAnonymous: (path: string) => boolean;
};

/** Authenticates a request. */
export async function authenticate(request: HttpRequest, options: AuthenticatorOptions): Promise<Authentication> {
  // A certificate without a common name identifies no user, so other credentials are tried.
  if (request.clientCertificate !== undefined && request.clientCertificate.commonName !== "") {
    const { commonName, organizations, fingerprint, uids } = request.clientCertificate;
    if (uids !== undefined && (uids.length !== 1 || uids[0] === ""))
      return { ok: false, reason: "the certificate has several UIDs, or an empty one" };
    const extra =
      fingerprint === undefined ? {} : { "authentication.kubernetes.io/credential-id": [`X509SHA256=${fingerprint}`] };
    return { ok: true, user: authenticated({ name: commonName, uid: uids?.[0] ?? "", groups: organizations, extra }) };
  }
  const header = request.headers["authorization"];
  const nobody: Authentication = options.mayBeAnonymous(request.path)
    ? { ok: true, user: anonymous }
    : { ok: false, reason: "no credentials" };
  if (header === undefined) return nobody;
  const [, token = ""] = /^\s*bearer\s+(\S+)\s*$/i.exec(header) ?? [];
  if (token === "") return nobody;
  return authenticateToken(token, options);
}

/** Authenticates a bearer token. Also used by TokenReview. */
export async function authenticateToken(token: string, options: AuthenticatorOptions): Promise<Authentication> {
  const known = options.staticTokens.get(token);
  if (known !== undefined) return { ok: true, user: authenticated(known) };
  const result = await options.serviceAccounts.authenticate(token, undefined);
  if (result.ok) return { ...result, user: authenticated(result.user) };
  let refusal: Authentication = result;
  for (const reader of options.readers) {
    const read = await reader(token);
    if (read?.ok === true) return { ...read, user: authenticated(read.user) };
    refusal = read ?? refusal;
  }
  return refusal;
}

/** Adds the group system:authenticated. */
export function authenticated(user: UserInfo): UserInfo {
  return user.groups.includes("system:authenticated")
    ? user
    : { ...user, groups: [...user.groups, "system:authenticated"] };
}

/** A static token file: `token,user,uid[,"group1,group2"]` per line. */
export function parseTokenFile(text: string): Map<string, UserInfo> {
  const tokens = new Map<string, UserInfo>();
  for (const line of text.split("\n")) {
    const fields = [...line.trim().matchAll(/(?:^|,)(?:"([^"]*)"|([^,]*))/g)].map(
      (match) => match[1] ?? match[2] ?? "",
    );
    const [token = "", name = "", uid = "", groups = ""] = fields;
    if (token !== "" && name !== "" && !token.startsWith("#")) {
      tokens.set(token, { name, uid, groups: groups.split(",").filter((group) => group !== ""), extra: {} });
    }
  }
  return tokens;
}
