// What the handlers of cluster logs share.
import { type ChunkHeader, logTimeOf } from "@keelson/logs";
import type { Attributes } from "@keelson/rest";
import { type CurrentNamespace, currentNamespace, holdsInAllNamespaces } from "../auth/namespace-scope.ts";
import { anyName, type PastParts } from "../past/past-permissions.ts";
import { attributesOf, type RequestContext } from "../request/request-context.ts";
import type { ApiserverWorld } from "../world.ts";

export type LogsParts = PastParts & {
  readonly world: Pick<ApiserverWorld, "clock" | "logStores">;
  /** The number of open queries, by user. */
  readonly logReaders: Map<string, number>;
  readonly draining: () => boolean;
};

/** Whether a right covers a chunk, whose last line has the time `lastTime`. */
export type LogRight = (header: ChunkHeader, lastTime: string) => boolean;

/** With `isSearch`, the caller finds pods by other means than a name, which also needs the right to list them. */
export type WantedPods = { readonly name: string; readonly isSearch: boolean };

/**
 * The caller's right to get `pods/log` of this pod or, with an empty name, of all pods in the request's namespace.
 * Without one, the attributes that were denied.
 */
export async function logRightOf(
  { authorizer, objects }: LogsParts,
  { info, user }: RequestContext,
  wanted: WantedPods,
): Promise<{ readonly covers: LogRight } | { readonly denied: Attributes }> {
  const path = `/api/v1/namespaces/${info.namespace}/pods`;
  const pods = { ...attributesOf(info, user), group: "", version: "v1", resource: "pods", nodeName: "" };
  const name = wanted.name || anyName;
  const needed = [
    { ...pods, verb: "get", subresource: "log", name, path: `${path}/${name}/log` },
    ...(wanted.isSearch ? [{ ...pods, verb: "list", subresource: "", name: "", path }] : []),
  ];
  const namespace = currentNamespace(objects, info.namespace);
  let isClusterWide = true;
  for (const asked of needed) {
    if (!(await authorizer.ask(asked)).allowed) return { denied: asked };
    isClusterWide &&= await holdsInAllNamespaces(authorizer, asked);
  }
  if (isClusterWide) return { covers: () => true };
  // The namespace may have been replaced while a webhook decided.
  if (namespace === undefined || namespace.uid !== currentNamespace(objects, info.namespace)?.uid)
    return { covers: () => false };
  return { covers: within(namespace) };
}

/** The chunks of one namespace, and not of an earlier one of its name. */
export function within(namespace: CurrentNamespace): LogRight {
  const created = logTimeOf(namespace.createdMs);
  return ({ namespaceUid }, lastTime) =>
    namespaceUid === undefined ? lastTime >= created : namespaceUid === namespace.uid;
}
