// The changes that took a permission away from a pod's ServiceAccount. Granting one breaks nothing.
import { type JsonObject, textAt } from "@keelson/api";
import { binds, rulesOfRole } from "@keelson/findings";
import { builtinRef, displayName, keyOfRef, type ObjectRef } from "@keelson/history";
import { firstUncovered } from "@keelson/rest";
import { isDeletion, touches } from "./edits.ts";
import { referencesMax } from "./limits.ts";
import type { Dependency, Lead } from "./steps.ts";
import type { WhatIf } from "./what-if.ts";

const rbac = "rbac.authorization.k8s.io";

export async function permissionDependencies(present: WhatIf, account: ObjectRef): Promise<readonly Dependency[]> {
  const { namespace } = account;
  const lost = (what: string): Lead => ({
    weight: 7,
    reason: "permission",
    text: `${displayName(account)} lost ${what}`,
  });
  const bindingResources = [`rolebindings.${rbac}`, `clusterrolebindings.${rbac}`];
  const bindings = (await Promise.all(bindingResources.map((resource) => present.list(resource, namespace)))).flat();
  const roles = bindings.filter(({ object }) => binds(object, account)).map(({ object }) => roleOf(object, namespace));
  const ofBindings = bindingResources.map((resource): Dependency => ({
    ref: builtinRef(resource, namespace, ""),
    weigh: (edit, { before, after }) => {
      if (!touches(edit, "subjects", "roleRef") || before === undefined || !binds(before, account)) return undefined;
      const role = roleOf(before, namespace);
      const isKept =
        after !== undefined && binds(after, account) && keyOfRef(roleOf(after, namespace)) === keyOfRef(role);
      return isKept ? undefined : lost(displayName(role));
    },
  }));
  const ofRoles = [...new Map(roles.map((ref) => [keyOfRef(ref), ref])).values()]
    .slice(0, referencesMax)
    .map((ref): Dependency => ({
      ref,
      weigh: (edit, { before, after }) => {
        const rule = touches(edit, "rules") ? firstUncovered(rulesOfRole(after), rulesOfRole(before)) : undefined;
        return (
          rule && lost(`the right to ${rule.verbs.join()} ${(rule.resources ?? rule.nonResourceURLs ?? []).join()}`)
        );
      },
    }));
  const own: Dependency = {
    ref: account,
    weigh: (edit) => {
      // Tokens are bound to the UID, so creating the account again does not help the pods that run.
      if (isDeletion(edit) || edit.path[1] === "uid") return lost("its tokens");
      return edit.path[0] === "automountServiceAccountToken"
        ? { ...lost("its mount"), isReadAtStart: true }
        : undefined;
    },
  };
  return [...ofBindings, ...ofRoles, own];
}

function roleOf(binding: JsonObject, namespace: string): ObjectRef {
  const resource = textAt(binding, "roleRef", "kind") === "Role" ? "roles" : "clusterroles";
  return builtinRef(`${resource}.${rbac}`, namespace, textAt(binding, "roleRef", "name"));
}
