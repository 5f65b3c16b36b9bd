// What the handlers of cluster logs share.
import { type ChunkHeader, logTimeOf } from "@keelson/logs";
import type { Authorizer } from "../auth/authorizer.ts";
import { currentNamespace, holdsInAllNamespaces } from "../auth/namespace-scope.ts";
import { attributesOf, type RequestContext } from "../request/request-context.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { ApiserverWorld } from "../world.ts";

export type LogsParts = {
  readonly world: Pick<ApiserverWorld, "clock" | "logStores">;
  readonly authorizer: Authorizer;
  readonly objects: ObjectStore;
  /** The number of open queries, by user. */
  readonly logReaders: Map<string, number>;
  readonly draining: () => boolean;
};

/** Whether a right covers a chunk, whose last line has the time `lastTime`. */
export type LogRight = (header: ChunkHeader, lastTime: string) => boolean;

/**
 * The caller's right to get `pods/log` of this pod or, with an empty name, of all pods in the request's namespace.
 * Undefined if there is none.
 */
export async function logRightOf(
  { authorizer, objects }: LogsParts,
  { info, user }: RequestContext,
  name: string,
): Promise<LogRight | undefined> {
  const path = `/api/v1/namespaces/${info.namespace}/pods/${name}/log`;
  const about = { verb: "get", group: "", version: "v1", resource: "pods", subresource: "log", name, path };
  const asked = { ...attributesOf(info, user), ...about, nodeName: "" };
  const namespace = currentNamespace(objects, info.namespace);
  if (!(await authorizer.ask(asked)).allowed) return undefined;
  // A rule whose resourceNames has the empty name allows no pod.
  if (name === "" && !(await authorizer.ask({ ...asked, name: noPodName })).allowed) return undefined;
  if (await holdsInAllNamespaces(authorizer, { ...asked, name: name || noPodName })) return () => true;
  if (namespace === undefined || namespace.uid !== currentNamespace(objects, info.namespace)?.uid) return () => false;
  const created = logTimeOf(namespace.createdMs);
  return ({ namespaceUid }, lastTime) =>
    namespaceUid === undefined ? lastTime >= created : namespaceUid === namespace.uid;
}

/** No pod can have this name, so a right to it is a right to all pods. */
const noPodName = "(any)";
