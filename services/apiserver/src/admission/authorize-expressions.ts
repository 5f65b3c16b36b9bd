// Implements the `authorizer` variable of CEL expressions, for the requesting user or for a service account.
import { parseFieldTerms, requiredValue } from "@keelson/api";
import type { AuthorizerSource } from "@keelson/cel";
import { resourceAttributes, type UserInfo } from "@keelson/rest";
import type { Authorizer } from "../auth/authorizer.ts";

export function createAuthorize({ authorizer }: { readonly authorizer: Authorizer }, user: UserInfo): AuthorizerSource {
  return ({ serviceAccount, path, verb, fieldSelector = "", ...asked }) => {
    const who = serviceAccount === undefined ? user : accountUser(serviceAccount);
    // The node is all that authorizers learn from the selectors of a request.
    const terms = parseFieldTerms(fieldSelector);
    const nodeName = terms.ok ? requiredValue(terms.selector, "spec.nodeName") : undefined;
    return authorizer.decide(
      path === undefined
        ? resourceAttributes({ ...asked, user: who, verb, nodeName })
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
