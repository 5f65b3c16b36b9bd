// Works out what an erasure covers, without changing anything. Repeating an erasure covers at least the same pods and nodes,
// although their versions are gone by then: each erasure key notes its owner and its nodes.
import { type JsonObject, textAt } from "@keelson/api";
import { AppError, keyAfter, text } from "@keelson/base";
import { type EtcdClient, type KeyErasure, prefixRange } from "@keelson/etcd-client";
import { bareTypeOf, displayName, isResource, keyOfRef, lastVersion, type ObjectRef } from "@keelson/history";
import { plainRef, type Reader, refOfKey, resourceName } from "@keelson/history";
import {
  type ErasureNote,
  type ErasurePlan,
  findCopies,
  findScope,
  noteIn,
  replacementOf,
} from "@keelson/history/erasure";
import { answers, type ErasedLogs, findLogs } from "@keelson/logs";
import type { LogStore } from "@keelson/ports";
import { erasuresPrefix } from "@keelson/wire";
import { badParameter, type HistoryRequest } from "../history-request.ts";
import { publishedBackups } from "./backups.ts";
import { erasuresPerPage, podDeletionsMax } from "./limits.ts";
import type { PodOnNode } from "./pod-logs.ts";

/** The plan that the caller sees, and the steps that carry it out. */
export type ErasureSteps = {
  readonly plan: ErasurePlan;
  readonly erasures: readonly KeyErasure[];
  /** The objects whose annotation of kubectl may hold earlier values. */
  readonly existing: readonly ObjectRef[];
  readonly podsOnNodes: readonly PodOnNode[];
  readonly logs: ErasedLogs | undefined;
};

type EarlierErasures = ReadonlyMap<string, ErasureNote & { readonly revision: number }>;

/** Throws AppError `history.bad-request`, `history.forbidden` or `history.not-found`. */
export function planErasure(request: HistoryRequest, logStores: readonly LogStore[]): Promise<ErasureSteps> {
  return request.flag("all") ? planForResource(request) : planForObject(request, logStores);
}

/** All Secrets or ConfigMaps, of one namespace or of all. One erasure covers them, however many they are. */
async function planForResource(request: HistoryRequest): Promise<ErasureSteps> {
  const { object: resource } = await request.scope();
  const type = resource?.name === "" ? bareTypeOf(resource) : undefined;
  if (resource === undefined || type === undefined)
    throw badParameter("with all, object must be secrets or configmaps");
  if (!(await request.reader.mayRead(resource)))
    throw new AppError("history.forbidden", `you may not list ${resourceName(resource)}, and so not erase their past`);
  const plan = {
    ...{ object: resourceName(resource), exists: true, owned: {}, pods: 0, formerRevisions: [] },
    ...(await publishedBackups(request)),
    ...{ copies: [], isComplete: false, hasAllOwned: true },
  };
  const erasures = [{ key: keyOfRef(resource), replacement: replacementOf(resource, type, { root: "", nodes: [] }) }];
  return { plan, erasures, existing: [], podsOnNodes: [], logs: undefined };
}

async function planForObject(request: HistoryRequest, logStores: readonly LogStore[]): Promise<ErasureSteps> {
  const reader = request.reader.withSecrets();
  const root = await request.object();
  const rootKey = keyOfRef(root);
  const last = await lastVersionOrLogs(reader, root, logStores);
  const exists = (await reader.get(root)) !== undefined;
  const earlier = await readErasures(request.store);
  const covered = new Set(earlier.keys().filter((key) => earlier.get(key)?.root === rootKey));
  const found = await findScope(reader, root, {
    covered,
    isErased: ({ key, revision }) => revision <= (earlier.get(key)?.revision ?? 0),
  });
  // A recording only shows another cluster. Neither that cluster's objects nor its nodes may be touched.
  const isLive = request.recording === undefined;
  const scope = isLive ? found : { ...found, formerRevisions: [] };

  const members = [{ ref: root, object: last, exists }, ...scope.owned];
  const nodes = new Map([...covered].map((key) => [key, earlier.get(key)?.nodes ?? []]));
  for (const member of members) nodes.set(keyOfRef(member.ref), await nodesOf(reader, member, earlier));
  const erasures = members.map(({ ref, object }) => {
    const key = keyOfRef(ref);
    const note = { root: key === rootKey ? (earlier.get(key)?.root ?? "") : rootKey, nodes: nodes.get(key) ?? [] };
    return { key, replacement: replacementOf(ref, object, note) };
  });
  const refs = [...nodes.keys()].flatMap((key) => refOfKey(key) ?? []);
  const pods = refs.filter((ref) => isLive && isResource(ref, "pods"));
  const owned = Map.groupBy(
    refs.filter((ref) => keyOfRef(ref) !== rootKey),
    resourceName,
  );

  const plan: ErasurePlan = {
    ...{ object: displayName(root), exists, pods: pods.length, hasAllOwned: scope.isComplete },
    owned: Object.fromEntries(owned.entries().map(([resource, { length }]) => [resource, length])),
    formerRevisions: scope.formerRevisions.map(({ ref, object }) => ({
      ref: plainRef(ref),
      uid: textAt(object, "metadata", "uid"),
      resourceVersion: textAt(object, "metadata", "resourceVersion"),
    })),
    ...(await publishedBackups(request)),
    ...(await findCopies(reader, root, { ...scope, isDryRun: request.flag("dryRun") })),
  };
  const workload = { namespace: root.namespace, name: displayName(root) };
  const isWorkload = isLive && (root.group === "apps" || root.group === "batch");
  return {
    plan,
    erasures,
    existing: members.filter((member) => member.exists).map(({ ref }) => ref),
    podsOnNodes: pods.flatMap((ref) => (nodes.get(keyOfRef(ref)) ?? []).map((node) => ({ ref, node }))),
    logs: pods.length > 0 || isWorkload ? { pods, workload: isWorkload ? workload : undefined } : undefined,
  };
}

/** A pod's log can outlive its history. */
async function lastVersionOrLogs(reader: Reader, ref: ObjectRef, logStores: readonly LogStore[]): Promise<JsonObject> {
  try {
    return await lastVersion(reader, ref);
  } catch (error) {
    if (!(error instanceof AppError && error.code === "history.not-found" && isResource(ref, "pods"))) throw error;
    for (const store of logStores) {
      const subjects = findLogs(store, { pods: [ref], workload: undefined });
      if ((await answers(subjects)) && (await subjects).length > 0) return { kind: "Pod", apiVersion: "v1" };
    }
    throw error;
  }
}

/** The nodes of all pods that have had this name, as those of a StatefulSet do. Empty for another kind. */
async function nodesOf(
  reader: Reader,
  { ref, object, exists }: { readonly ref: ObjectRef; readonly object: JsonObject; readonly exists: boolean },
  earlier: EarlierErasures,
): Promise<readonly string[]> {
  if (!isResource(ref, "pods")) return [];
  const key = keyOfRef(ref);
  const deletions = reader.changesOf(key).filter(({ type }) => type === "delete");
  const predecessors = await reader.load([...deletions.drop(exists ? 0 : 1).take(podDeletionsMax)]);
  const seen = [object, ...predecessors.map(({ before }) => before)].map((pod) => textAt(pod, "spec", "nodeName"));
  return [...new Set([...seen, ...(earlier.get(key)?.nodes ?? [])])].filter((node) => node !== "");
}

/** By the erased key. */
async function readErasures(store: EtcdClient): Promise<EarlierErasures> {
  const erasures = new Map<string, ErasureNote & { readonly revision: number }>();
  const { from: first, end } = prefixRange(erasuresPrefix);
  for (let from = first; ;) {
    const { entries } = await store.range(from, end, { limit: erasuresPerPage });
    for (const { key, value, modRevision } of entries)
      erasures.set(text(key.subarray(first.length)), { ...noteIn(value), revision: modRevision });
    const last = entries.at(-1);
    if (last === undefined || entries.length < erasuresPerPage) return erasures;
    from = keyAfter(last.key);
  }
}
