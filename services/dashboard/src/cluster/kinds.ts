// The kinds that the cluster serves, from discovery, and the paths of their objects.
import { createNodeClock } from "@keelson/adapters/node";
import { type JsonValue, textAt } from "@keelson/api";
import { type ObjectRef, resourceName } from "@keelson/history";
import { discover, Requests } from "@keelson/why/examine";
import type { Api } from "./api.ts";

export type KindInfo = {
  /** `deployments.apps`, or `pods`. */
  readonly id: string;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly kind: string;
  readonly isNamespaced: boolean;
  readonly shortNames: readonly string[];
  readonly subresources: readonly string[];
};

/** How the browser names an object. `resource` is the id of its kind. */
export type Target = { readonly resource: string; readonly namespace: string; readonly name: string };

/** Those that can be listed and watched, each in its preferred version. */
export async function discoverKinds(api: Api): Promise<readonly KindInfo[]> {
  const { kinds } = await discover(new Requests({ api, clock: createNodeClock() }));
  return kinds.map(({ namespaced, singular: _singular, ...kind }) => ({
    ...kind,
    id: resourceName(kind),
    isNamespaced: namespaced,
  }));
}

/** With an empty name, the path of the list. */
export function pathOf(kind: KindInfo, namespace: string, name = ""): string {
  const root = kind.group === "" ? ["api", kind.version] : ["apis", kind.group, kind.version];
  const within = kind.isNamespaced && namespace !== "" ? ["namespaces", namespace] : [];
  return `/${[...root, ...within, kind.resource, ...(name === "" ? [] : [name])].map(pathSegment).join("/")}`;
}

export function pathSegment(name: string): string {
  if (/^\.{0,2}$|\//.test(name)) throw new Error(`${JSON.stringify(name)} is not a valid name`);
  return encodeURIComponent(name);
}

export function targetOf(ref: ObjectRef): Target {
  return { resource: resourceName(ref), namespace: ref.namespace, name: ref.name };
}

/** The parameters with which the history API names the object. */
export function historyScope({ resource, namespace, name }: Target): Record<"object" | "namespace", string> {
  return { object: `${resource}/${name}`, namespace };
}

/** The kind that an owner reference names. */
export function kindOfOwner(kinds: readonly KindInfo[], owner: JsonValue | undefined): KindInfo | undefined {
  const group = textAt(owner, "apiVersion").split("/").at(-2) ?? "";
  return kinds.find((kind) => kind.group === group && kind.kind === textAt(owner, "kind"));
}

/** The parameters of a list at a revision; none for the present. */
export function atRevision(revision: number | undefined): Record<string, string> {
  return revision === undefined ? {} : { resourceVersion: String(revision), resourceVersionMatch: "Exact" };
}
