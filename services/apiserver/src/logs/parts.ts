// What the handlers of cluster logs share.
import type { Authorizer } from "../auth/authorizer.ts";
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

/** Whether the caller may get `pods/log` of this pod or, with an empty name, of all pods in the request's namespace. */
export async function mayReadLogs({ authorizer }: LogsParts, context: RequestContext, name: string): Promise<boolean> {
  const { namespace } = context.info;
  const path = `/api/v1/namespaces/${namespace}/pods/${name}/log`;
  const about = { verb: "get", group: "", version: "v1", resource: "pods", subresource: "log", name, path };
  return (await authorizer.ask({ ...attributesOf(context.info, context.user), ...about, nodeName: "" })).allowed;
}
