// Resolves the parameter objects of a policy binding, by name or by selector.
import {
  type KindTable,
  type KubeObject,
  type ParamKind,
  type ParamRef,
  parseApiVersion,
  selectorMatches,
  selectorOf,
  storagePrefix,
} from "@keelson/api";
import type { Lookup } from "../storage/lookup.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { AdmissionRequest } from "./admission.ts";

export type ParamParts = {
  readonly lookup: Lookup;
  readonly objects: Pick<ObjectStore, "cachedBelow">;
  readonly kinds: () => KindTable;
};

export type Params =
  /** The policy is evaluated once per element. An element is undefined if the policy has no parameters. */
  | { readonly ok: true; readonly params: readonly (KubeObject | undefined)[] }
  | { readonly ok: false; readonly problem: string };

export function findParams(
  { objects, kinds }: ParamParts,
  request: AdmissionRequest,
  paramKind: ParamKind | undefined,
  ref: ParamRef | undefined,
): Params {
  if (paramKind === undefined || ref === undefined) return { ok: true, params: [undefined] };
  const { apiVersion = "", kind: name = "" } = paramKind;
  const { group, version } = parseApiVersion(apiVersion) ?? { group: "", version: "" };
  const kind = kinds().byKind(group, version, name);
  if (kind === undefined)
    return { ok: false, problem: `failed to find resource referenced by paramKind: '${apiVersion}, Kind=${name}'` };
  const namespace = kind.namespaced ? (ref.namespace ?? request.namespace) : "";
  if (kind.namespaced && namespace === "")
    return {
      ok: false,
      problem: "cannot use namespaced paramRef in policy binding that matches cluster-scoped resources",
    };
  const all = objects.cachedBelow(storagePrefix(kind, namespace));
  const selector = selectorOf(ref.selector);
  const found = all.filter(({ metadata }) =>
    ref.name === undefined || ref.name === "" ? selectorMatches(selector, metadata.labels) : metadata.name === ref.name,
  );
  if (found.length > 0) return { ok: true, params: found };
  return ref.parameterNotFoundAction === "Allow"
    ? { ok: true, params: [] }
    : { ok: false, problem: "no params found for policy binding with `Deny` parameterNotFoundAction" };
}
