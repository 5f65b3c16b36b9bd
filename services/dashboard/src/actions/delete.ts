// Deletes an object. The preview lists what goes with it: its dependents, a namespace's contents, a CRD's objects.
import { type JsonObject, type JsonValue, listAt, textAt } from "@keelson/api";
import { orElse } from "../cluster/api.ts";
import { type KindInfo, pathOf, type Target } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { pageRows, relativesMax } from "../limits.ts";
import { type Action, kubectl, objectPath } from "./action.ts";

const accept = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io";
const options = { apiVersion: "v1", kind: "DeleteOptions", propagationPolicy: "Background" };

type Item = { readonly target: Target; readonly uid: string; readonly owners: readonly string[] };

export function remove(user: User, target: Target): Action {
  return {
    preview: async () => {
      const path = await objectPath(user, target);
      const object = await user.api.get(path);
      await user.api.call("DELETE", path, { ...options, dryRun: ["All"] });
      const { items, notes } = await dependentsOf(user, target, object);
      const more = items.length - relativesMax;
      const hasVolumes = [{ target }, ...items].some((one) => one.target.resource === "persistentvolumeclaims");
      return {
        command: kubectl("delete", target),
        steps: [{ target }, ...items.slice(0, relativesMax)].map((one) => ({
          verb: "delete",
          target: one.target,
          patch: [],
        })),
        notes: [
          ...(more > 0 ? [`${more} more objects are deleted too.`] : []),
          ...(hasVolumes
            ? ["Undo brings back the data of a volume only if it is retained, or while its node still keeps it."]
            : []),
          ...notes,
        ],
        conflicts: [],
      };
    },
    change: async () => ({ kind: "delete", targets: [target] }),
    perform: async (run) => {
      await user.api.call("DELETE", await objectPath(user, target), options, run.headers());
      return [];
    },
  };
}

async function dependentsOf(
  user: User,
  target: Target,
  object: JsonObject,
): Promise<{ items: readonly Item[]; notes: readonly string[] }> {
  const isNamespace = target.resource === "namespaces";
  const isDefinition = target.resource === "customresourcedefinitions.apiextensions.k8s.io";
  const namespace = isNamespace ? target.name : target.namespace;
  const kinds = (await user.kinds()).filter((kind) =>
    isDefinition ? kind.id === target.name : kind.resource !== "events" && (namespace === "" || kind.isNamespaced),
  );
  const lists = await Promise.all(kinds.map((kind) => itemsOf(user, kind, namespace)));
  const all = lists.flatMap((list) => list?.items ?? []);
  const incomplete = kinds.filter((_, index) => lists[index]?.isComplete !== true).length;
  return {
    items: isNamespace || isDefinition ? all : ownedOnlyBy(textAt(object, "metadata", "uid"), all),
    notes:
      incomplete === 0
        ? []
        : [`This list may be incomplete: ${incomplete} kinds are too large to check, or you may not list them.`],
  };
}

async function itemsOf(
  { api }: User,
  kind: KindInfo,
  namespace: string,
): Promise<{ items: readonly Item[]; isComplete: boolean } | undefined> {
  const list = await orElse(api.get(pathOf(kind, namespace), { limit: pageRows }, { accept }), undefined);
  const itemOf = (item: JsonValue): Item => ({
    target: {
      resource: kind.id,
      namespace: textAt(item, "metadata", "namespace"),
      name: textAt(item, "metadata", "name"),
    },
    uid: textAt(item, "metadata", "uid"),
    owners: listAt(item, "metadata", "ownerReferences").map((owner) => textAt(owner, "uid")),
  });
  return list && { items: listAt(list, "items").map(itemOf), isComplete: textAt(list, "metadata", "continue") === "" };
}

/** The garbage collector deletes an object when all of its owners are gone. */
function ownedOnlyBy(uid: string, all: readonly Item[]): readonly Item[] {
  const gone = new Set([uid]);
  const found: Item[] = [];
  for (let count = -1; count !== found.length;) {
    count = found.length;
    for (const item of all) {
      if (gone.has(item.uid) || item.owners.length === 0 || !item.owners.every((owner) => gone.has(owner))) continue;
      gone.add(item.uid);
      found.push(item);
    }
  }
  return found;
}
