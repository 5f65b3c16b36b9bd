// Makes the writes of a change on the copy, in their order. Each was tried on the cluster alone; here they see each other,
// as when a Namespace is created first, or when two objects exceed a quota together.
import {
  fieldAt,
  jsonEqual,
  type JsonObject,
  type KubeObject,
  objectKey,
  objectsAt,
  resourceId,
  stringAt,
  textAt,
} from "@keelson/api";
import { type ApiResponse, collectionPath } from "@keelson/control";
import { withField, withoutFields } from "@keelson/history";
import { mergePatchBetween } from "../cluster/apply-patch.ts";
import type { Write } from "../cluster/dry-runs.ts";
import { reduced } from "../cluster/reduce.ts";
import { deleteRequest, mergePatchRequest, write, type WriteRequest } from "../cluster/requests.ts";
import type { Snapshot } from "../cluster/snapshot.ts";
import { writeIntervalMs } from "../limits.ts";
import { idOf, refOf } from "../names.ts";
import type { Copy } from "./copy.ts";
import { runHook } from "./hooks.ts";

export type Replayed = { readonly write: Write } & (
  | { readonly result: "unchanged" | "done" }
  /** Rejected by the cluster because of an object that an earlier write provides. */
  | { readonly result: "done-without-webhooks" }
  /** Accepted by the cluster, but the copy cannot hold it. */
  | { readonly result: "not-simulated"; readonly message: string }
  | { readonly result: "rejected"; readonly message: string }
);

export async function replayWrites(
  copy: Copy,
  snapshot: Snapshot,
  writes: readonly Write[],
): Promise<readonly Replayed[]> {
  const tried = await tryEachAlone(copy, snapshot, writes);
  const replayed: Replayed[] = [];
  const stuckHooks = new Set<string>();
  for (const { one, attempt } of tried) {
    const id = idOf(refOf(one.type, { metadata: one }));
    // A hook is deleted once it has succeeded. One that is stuck stays, and so the report has it.
    if (stuckHooks.has(id)) continue;
    const outcome = attempt === undefined ? withoutRequest(one) : await replay(copy, one, attempt);
    replayed.push(outcome);
    const startsHook = one.isHook === true && one.wanted !== undefined && outcome.result.startsWith("done");
    if (startsHook && !(await runHook(copy, one))) stuckHooks.add(id);
    await copy.clock.advance(writeIntervalMs);
  }
  return replayed;
}

/** `alone` is the copy's response before any other write. */
type Attempt = { readonly request: WriteRequest; readonly alone: ApiResponse };
type Tried = { readonly one: Write; readonly attempt: Attempt | undefined };

async function tryEachAlone(copy: Copy, snapshot: Snapshot, writes: readonly Write[]): Promise<readonly Tried[]> {
  const tried: Tried[] = [];
  for (const one of writes) {
    const request = isUnchanged(one) ? undefined : requestOf(snapshot, one);
    const attempt = request && { request, alone: await write(copy.server.request, request) };
    if (attempt?.alone.code === 422 && one.ifInvalid !== undefined)
      tried.push(...(await tryEachAlone(copy, snapshot, one.ifInvalid)));
    else tried.push({ one, attempt });
  }
  return tried;
}

function withoutRequest(one: Write): Replayed {
  if (one.refusal !== undefined) return { write: one, result: "rejected", message: one.refusal.message };
  if (isUnchanged(one)) return { write: one, result: "unchanged" };
  const message = one.forbidden === "read" ? "you may not read it" : "the simulation does not have this resource";
  return { write: one, result: "not-simulated", message };
}

/** Where the copy's response differs from the cluster's, the cluster is right. */
async function replay(copy: Copy, one: Write, { request, alone }: Attempt): Promise<Replayed> {
  const { refusal } = one;
  const messageAlone = textAt(alone.body, "message");
  if (refusal !== undefined && (alone.code !== refusal.code || messageAlone !== refusal.message))
    return { write: one, result: "rejected", message: refusal.message };
  const { code, body } = await write(copy.server.request, request, { isDryRun: false });
  // An earlier deletion may have taken the object with it.
  if (code < 300 || (code === 404 && request.method === "DELETE"))
    return { write: one, result: refusal === undefined ? "done" : "done-without-webhooks" };
  const isCopyAtFault = refusal === undefined && one.forbidden === undefined && alone.code >= 300;
  return { write: one, result: isCopyAtFault ? "not-simulated" : "rejected", message: textAt(body, "message") };
}

function isUnchanged({ type, live, wanted, refusal }: Write): boolean {
  if (live === undefined || wanted === undefined || refusal !== undefined) return false;
  const anyType = { ...type, resource: "" };
  return jsonEqual(writable(reduced(anyType, live)), writable(reduced(anyType, wanted)));
}

/** Undefined if there is nothing to send, or if the copy cannot hold the object. */
function requestOf(
  { collections }: Snapshot,
  { type, namespace, name, live, wanted, refusal, forbidden, propagation = "Background" }: Write,
): WriteRequest | undefined {
  const key = objectKey(namespace, name);
  const collection = collections.get(resourceId(type));
  if (collection === undefined) return undefined;
  if (wanted === undefined)
    return refusal === undefined
      ? { ...deleteRequest(type, key), query: { propagationPolicy: propagation } }
      : undefined;
  // Without the present version, neither a creation nor an update can be made.
  if (forbidden === "read") return undefined;
  const kept = (object: KubeObject): JsonObject => writable(reduced(type, object, collection));
  // The copy has come to rest, so only the difference is written.
  if (live !== undefined) return mergePatchRequest(type, key, mergePatchBetween(kept(live), kept(wanted)));
  const isAdmitted = refusal === undefined && forbidden === undefined;
  const body = isAdmitted ? withoutGenerated(kept(wanted)) : kept(wanted);
  const query = { fieldValidation: isAdmitted ? "Ignore" : "Strict" };
  return { method: "POST", path: collectionPath(type, namespace), query, body };
}

function writable(object: KubeObject): JsonObject {
  const assigned = ["uid", "resourceVersion", "generation", "creationTimestamp"].map((field) => ["metadata", field]);
  return withoutFields(object as JsonObject, [["status"], ...assigned]);
}

/** What the dry run made up for a new object, and the copy has to choose again. */
function withoutGenerated(object: JsonObject): JsonObject {
  if (
    object["apiVersion"] === "batch/v1" &&
    object["kind"] === "Job" &&
    fieldAt(object, "spec", "manualSelector") !== true
  ) {
    const labels = ["controller-uid", "batch.kubernetes.io/controller-uid"];
    return withoutFields(object, [
      ["spec", "selector"],
      ...labels.map((label) => ["spec", "template", "metadata", "labels", label]),
    ]);
  }
  if (object["apiVersion"] !== "v1" || object["kind"] !== "Service" || stringAt(object, "spec", "clusterIP") === "None")
    return object;
  const ports = objectsAt(object, "spec", "ports").map((port) => withoutFields(port, [["nodePort"]]));
  const allocated = ["clusterIP", "clusterIPs", "healthCheckNodePort"].map((field) => ["spec", field]);
  return withField(withoutFields(object, allocated), ["spec", "ports"], ports);
}
