// Deletes an object. The preview lists what goes with it: its dependents, a namespace's contents, a CRD's objects.
import { isTerminating, type JsonObject, type JsonValue, listAt, textAt } from "@keelson/api";
import { messageOf } from "@keelson/base";
import { uidOf } from "@keelson/history";
import { isTransient, orElse } from "../cluster/api.ts";
import { type KindInfo, pathOf, type Target } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { actionWaitMsMax, pageRows, planAttemptsMax, relativesMax } from "../limits.ts";
import { ClusterChanged, kubectl, objectPath, type Plan, versionOf, writtenPart } from "./action.ts";
import { describeDeletion } from "./deletion.ts";
import type { Run } from "./run.ts";

const accept = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io";
const options = { apiVersion: "v1", kind: "DeleteOptions", propagationPolicy: "Background" };

type Item = { readonly target: Target; readonly uid: string; readonly owners: readonly string[] };

/** Controllers create and delete objects of these kinds all the time, so one that has an owner needs no new consent. */
const transientKinds: ReadonlySet<string> = new Set([
  ...["pods", "replicasets.apps", "controllerrevisions.apps", "jobs.batch"],
  ...["endpointslices.discovery.k8s.io", "leases.coordination.k8s.io"],
]);

export async function planDelete(user: User, target: Target): Promise<Plan> {
  const path = await objectPath(user, target);
  const object = await user.api.get(path);
  await user.api.call("DELETE", path, { ...options, dryRun: ["All"] });
  const { items, notes } = await dependentsOf(user, target, object);
  const more = items.length - relativesMax;
  const hasVolumes = [{ target }, ...items].some((one) => one.target.resource === "persistentvolumeclaims");
  const lasting = items.filter((one) => one.owners.length === 0 || !transientKinds.has(one.target.resource));
  const consentedOf = (version: JsonObject): string =>
    JSON.stringify(target.resource === "leases.coordination.k8s.io" ? uidOf(version) : writtenPart(version));
  // Listing the dependents takes long enough for the status to change, so the precondition is from a later read.
  const remove = async (run: Run): Promise<void> => {
    for (let attempt = 1; ; attempt++) {
      const latest = await user.api.get(path);
      if (consentedOf(latest) !== consentedOf(object)) throw new ClusterChanged("the object has changed");
      try {
        return await run.write(0, { method: "DELETE", path, body: { ...options, preconditions: versionOf(latest) } });
      } catch (error) {
        if (!(error instanceof ClusterChanged) || attempt === planAttemptsMax) throw error;
      }
    }
  };
  return {
    command: kubectl("delete", target),
    steps: isTerminating(object) ? [] : [{ verb: "delete", target, patch: [] }],
    dependents: items.slice(0, relativesMax).map((one) => one.target),
    notes: [
      ...(isTerminating(object) ? [`${describeDeletion("It", object)}.`] : []),
      ...(more > 0 ? [`${more} more objects are deleted too.`] : []),
      ...(hasVolumes
        ? ["Undo brings back the data of a volume only if it is retained, or while its node still keeps it."]
        : []),
      ...notes,
    ],
    basis: [consentedOf(object), lasting.map(({ uid }) => uid)],
    change: async () => ({ kind: "delete", targets: [target] }),
    execute: async (run) => {
      await remove(run);
      return waitUntilGone(user, run, { target, uid: uidOf(object) });
    },
  };
}

/** As kubectl does. Resolves with what holds the object if it gives up. */
async function waitUntilGone(user: User, run: Run, { target, uid }: Omit<Item, "owners">): Promise<readonly string[]> {
  const name = `${(await user.kind(target.resource)).kind.toLowerCase()}/${target.name}`;
  for (const endMs = Date.now() + actionWaitMsMax; Date.now() < endMs; await run.sleep()) {
    try {
      const object = await user.object(target, undefined);
      if (object === undefined || uidOf(object) !== uid) return [];
      run.waitFor([describeDeletion(name, object)]);
    } catch (error) {
      if (!isTransient(error)) throw error;
      run.waitFor([`it is not known whether ${name} is gone: ${messageOf(error)}`]);
    }
  }
  return run.progress.waiting;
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
