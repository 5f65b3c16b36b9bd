// Implements the `authorizer` variable of CEL expressions, for the requesting user or for a service account.
import type { AuthorizerSource } from "@keelson/cel";
import { resourceAttributes, type UserInfo } from "@keelson/rest";
import type { Authorizer } from "../auth/authorizer.ts";

export function createAuthorize({ authorizer }: { readonly authorizer: Authorizer }, user: UserInfo): AuthorizerSource {
  return ({ serviceAccount, path, verb, ...asked }) => {
    const who = serviceAccount === undefined ? user : accountUser(serviceAccount);
    return authorizer.decide(
      path === undefined
        ? resourceAttributes({ ...asked, user: who, verb })
        : { ...resourceAttributes({ user: who, verb, resource: "" }), isResource: false, path },
    );
  };
}

function accountUser({ namespace, name }: { readonly namespace: string; readonly name: string }): UserInfo {
  return {
    name: `system:serviceaccount:${namespace}:${name}`,
    uid: "",
    groups: ["system:serviceaccounts", `system:serviceaccounts:${namespace}`, "system:authenticated"],
    extra: {},
  };
}
