// Builds the graph of references for a state of the copy. The copy holds only a part of a custom resource or a ConfigMap, so the
// graph gets those as the cluster has them, or as the change writes them.
import { isTerminating, type JsonObject, objectAt, objectsAt } from "@keelson/api";
import { type Found, ReferenceGraph } from "@keelson/findings";
import { withoutFields } from "@keelson/history";
import { subjectKey, type Write } from "../cluster/dry-runs.ts";
import { contentsOf, unreduced } from "../cluster/reduce.ts";
import type { Snapshot } from "../cluster/snapshot.ts";
import type { State } from "../simulation/object-log.ts";

/** Objects that are terminating use nothing. `Moment` keeps track of what could not be listed. */
export function graphOf(
  state: State,
  { collections, discovery, takenMs }: Snapshot,
  writes: readonly Write[],
): ReferenceGraph {
  const written = new Map(writes.map((write) => [subjectKey(write), write.wanted]));
  const objects: Found[] = [];
  for (const [id, { type, contents }] of collections)
    for (const [key, stored] of state.of(type)) {
      if (isTerminating(stored)) continue;
      const { namespace = "", name = "" } = stored.metadata;
      const wanted = contents && written.get(subjectKey({ type, namespace, name }));
      const object = wanted === undefined ? (contents?.get(key) ?? stored) : contentsOf(wanted);
      objects.push({
        ref: { group: type.group, resource: type.resource, namespace, name },
        object: withoutOwnNames(id, unreduced(id, object as JsonObject)),
      });
    }
  return new ReferenceGraph({ objects, reads: "everything", kinds: discovery.resources, nowMs: takenMs });
}

/** A CRD names its kind and an Ingress its public hosts, often after the application. Those words refer to no object. */
function withoutOwnNames(resource: string, object: JsonObject): JsonObject {
  if (resource === "customresourcedefinitions.apiextensions.k8s.io")
    return withoutFields(object, [
      ["spec", "names"],
      ["spec", "group"],
    ]);
  if (resource !== "ingresses.networking.k8s.io") return object;
  const without = (list: string, field: string) =>
    objectsAt(object, "spec", list).map((item) => withoutFields(item, [[field]]));
  return {
    ...object,
    spec: { ...objectAt(object, "spec"), rules: without("rules", "host"), tls: without("tls", "hosts") },
  };
}
