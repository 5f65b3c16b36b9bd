// A kubeconfig's `auth-provider: oidc`, the only provider that kubectl still has. Its ID token is used until it expires.
// Then a program of ours renews it, and that program runs like any other credential plug-in.
import { type JsonObject, objectAt, textAt } from "@keelson/api";
import { decodeBase64Loose, jsonFields, text } from "@keelson/base";
import { type Entry, invalid, setting } from "./kubeconfig-files.ts";
import { credentialsMarginMs } from "./limits.ts";

export type OidcRenewal = {
  /** The program and its arguments. It gets the kubeconfig's path, the user's name and the provider's `config` in KEELSON_OIDC, as JSON. */
  readonly command: readonly string[];
  readonly nowMs: number;
};

/** Returns the user with a `token` or an `exec` plug-in in place of its provider. */
export function withoutAuthProvider(user: Entry, renewal: OidcRenewal | undefined): Entry {
  const provider = objectAt(user.fields, "auth-provider");
  if (Object.keys(provider).length === 0) return user;
  const name = textAt(provider, "name");
  if (name !== "oidc")
    throw invalid(`${user.title} has the auth-provider "${name}", which kubectl has removed too: use its exec plug-in`);
  if (Object.keys(objectAt(user.fields, "exec")).length > 0)
    throw invalid(`${user.title} has both exec and auth-provider`);
  const config = objectAt(provider, "config");
  const token = setting(config, "id-token");
  const withFields = (fields: JsonObject): Entry => ({ ...user, fields: { ...user.fields, ...fields } });
  const canRenew = renewal !== undefined && setting(config, "refresh-token") !== undefined;
  if (canRenew && expiryMsOf(token ?? "") - credentialsMarginMs <= renewal.nowMs) {
    const [command, ...args] = renewal.command;
    const [entry] = user.file.user.entries().find(([, fields]) => fields === user.fields) ?? [];
    const env = [{ name: "KEELSON_OIDC", value: JSON.stringify({ path: user.file.path, user: entry, config }) }];
    const installHint = `It was to renew the id-token of ${user.title}: log in again`;
    return withFields({ exec: { command, args, env, installHint, interactiveMode: "Never" } });
  }
  if (token === undefined) throw invalid(`${user.title} has no id-token: log in again`);
  return withFields({ token: setting(user.fields, "token") ?? token });
}

function expiryMsOf(token: string): number {
  const claims = decodeBase64Loose(token.split(".")[1] ?? "");
  // A token that is no JWT counts as expired, so it is replaced.
  return 1000 * (Number(jsonFields(claims && text(claims))["exp"]) || 0);
}
