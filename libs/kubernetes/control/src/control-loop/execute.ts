// Executes a plan's actions through the API client and reports the result of each.
import {
  type Action,
  type EventNote,
  formatApiVersion,
  keyOf,
  type ObjectKey,
  type ObjectLike,
  type ResourceType,
} from "@keelson/api";
import { AppError, unreachable } from "@keelson/base";
import type { ApiClient, ApiFailure, ApiOutcome, Authority, RequestCause } from "../client/contract.ts";
import type { EventRecorder } from "../client/event-recorder.ts";
import { stepWritesMax } from "./limits.ts";

/** What the view must show before the key is planned again. */
export type Expectation = {
  readonly type: ResourceType;
  readonly key: ObjectKey;
  /** Revision of the write; undefined for a delete whose response has none. */
  readonly revision: number | undefined;
  /** UID of the object that must be gone or terminating. */
  readonly deletedUid: string | undefined;
};

export type ActionResult =
  | { readonly kind: "done"; readonly expectation: Expectation | undefined }
  | { readonly kind: "refused"; readonly failure: ApiFailure; readonly expectation?: Expectation | undefined }
  | { readonly kind: "lost"; readonly error: AppError };

export type Executor = {
  readonly client: ApiClient;
  readonly recorder: EventRecorder;
  readonly component: string;
  /** Sent with every write. */
  readonly authority?: Authority | undefined;
};

type Dependency = NonNullable<Action["dependsOn"]>;

/** The result of reading each dependency, which the actions of a step share. */
type Confirmations = Map<Dependency, Promise<ApiOutcome<unknown>>>;

/** Runs one step, at most `stepWritesMax` writes at a time; results in the order of the actions. */
export async function executeStep(
  executor: Executor,
  step: readonly Action[],
  cause: RequestCause,
): Promise<readonly ActionResult[]> {
  const results: ActionResult[] = [];
  const confirmations: Confirmations = new Map();
  let next = 0;
  const one = async (): Promise<void> => {
    while (next < step.length) {
      const at = next++;
      results[at] = await execute(executor, step[at] as Action, cause, confirmations);
    }
  };
  await Promise.all(Array.from({ length: Math.min(stepWritesMax, step.length) }, one));
  return results;
}

/** Executes one write. Deleting a missing object counts as done, as does a create in a terminating namespace. */
export async function execute(
  executor: Executor,
  action: Action,
  cause: RequestCause,
  confirmations?: Confirmations,
): Promise<ActionResult> {
  try {
    // For a collection, the dependency is read after the list.
    if (action.dependsOn !== undefined && action.verb !== "deleteCollection") {
      const confirming = confirmations?.get(action.dependsOn) ?? confirm(executor, action.dependsOn);
      confirmations?.set(action.dependsOn, confirming);
      const confirmed = await confirming;
      if (!confirmed.ok) return { kind: "refused", failure: confirmed.status };
    }
    const outcome = await send(executor, action, cause);
    if (outcome.ok) {
      const written = outcome.object as ObjectLike | undefined;
      note(executor, action.event, written?.metadata?.name ?? "");
      return { kind: "done", expectation: expectationOf(action, written) };
    }
    // The object is already gone, or its resource is no longer served.
    if ((action.verb === "delete" || action.verb === "deleteCollection") && outcome.status.code === 404)
      return { kind: "done", expectation: expectationOf(action, undefined) };
    if (action.verb === "create" && isNamespaceTerminating(outcome.status))
      return { kind: "done", expectation: undefined };
    if (action.failureEvent !== undefined && !isRace(outcome.status))
      note(executor, action.failureEvent, outcome.status.message);
    return {
      kind: "refused",
      failure: outcome.status,
      expectation: await existingObject(executor, action, outcome.status),
    };
  } catch (error) {
    if (error instanceof AppError) return { kind: "lost", error };
    throw error;
  }
}

async function confirm(
  { client }: Executor,
  { type, key, uid, isTerminating }: Dependency,
): Promise<ApiOutcome<unknown>> {
  const read = await client.get(type, key);
  if (!read.ok && read.status.code !== 404) return read;
  const metadata = read.ok ? read.object.metadata : undefined;
  const isAsSeen =
    read.ok && metadata?.uid === uid && (typeof metadata?.deletionTimestamp === "string") === isTerminating;
  return isAsSeen ? read : { ok: false, status: conflictWith(`${type.kind} ${key} was deleted or replaced`) };
}

/**
 * Deletes each listed object by its UID, and returns them. A deletecollection request names only the namespace, so
 * one that was delayed could empty a later namespace of that name.
 */
async function deleteRemaining(
  executor: Executor,
  action: Extract<Action, { verb: "deleteCollection" }>,
  cause: RequestCause,
): Promise<ApiOutcome<readonly ObjectLike[]>> {
  const { type, namespace, dependsOn } = action;
  const listed = await executor.client.list(type, { namespace, withoutOwners: true });
  if (!listed.ok) return listed;
  const deletions = listed.object.items.map((item): Action => ({
    verb: "delete",
    type,
    key: keyOf(item),
    uid: item.metadata?.uid,
    dependsOn,
  }));
  for (const result of await executeStep(executor, deletions, cause)) {
    if (result.kind === "lost") throw result.error;
    if (result.kind === "refused") return { ok: false, status: result.failure };
  }
  return { ok: true, object: listed.object.items };
}

function conflictWith(message: string): ApiFailure {
  return { code: 409, reason: "Conflict", message };
}

/** Whether the outcome is unknown: the action may have been applied, or may still be. */
export function isOutcomeUnknown(result: ActionResult): boolean {
  return result.kind === "lost" || (result.kind === "refused" && result.failure.code >= 500);
}

/**
 * Looks up the object after a create failed with AlreadyExists. It is most likely from an earlier attempt whose
 * response was lost; reconciling again before the view shows it would create a duplicate.
 */
async function existingObject(
  { client }: Executor,
  action: Action,
  { reason }: ApiFailure,
): Promise<Expectation | undefined> {
  if (action.verb !== "create" || action.subresource !== undefined || reason !== "AlreadyExists") return undefined;
  const standing = await client.get(action.type, keyOf(action.object));
  return standing.ok ? expectationOf(action, standing.object) : undefined;
}

/** The write failed only because the view was stale, which is not worth reporting. */
export function isRace(failure: ApiFailure): boolean {
  return failure.code === 409 && (failure.reason === "Conflict" || failure.reason === "AlreadyExists");
}

function isNamespaceTerminating({ details }: ApiFailure): boolean {
  const { causes } = (details ?? {}) as { readonly causes?: readonly { readonly reason?: string }[] };
  return causes?.some(({ reason }) => reason === "NamespaceTerminating") === true;
}

async function send(executor: Executor, action: Action, cause: RequestCause): Promise<ApiOutcome<unknown>> {
  const { client, authority } = executor;
  const options = { cause, authority };
  switch (action.verb) {
    case "create": {
      if (action.subresource === undefined) return await client.create(action.type, action.object, options);
      const namespace = action.object.metadata?.namespace;
      const name = action.name ?? action.object.metadata?.name ?? "";
      const key = namespace === undefined ? name : `${namespace}/${name}`;
      return await client.createSubresource(action.type, key, action.subresource, action.object, options);
    }
    case "update":
      return await client.update(action.type, action.object, { ...options, ...subresourceOf(action.subresource) });
    case "patch":
      return await client.patch(action.type, action.key, action.patch, {
        ...options,
        type: action.patchType,
        ...subresourceOf(action.subresource),
      });
    case "delete": {
      const { uid, resourceVersion, propagation, gracePeriodSeconds } = action;
      return await client.delete(action.type, action.key, {
        ...options,
        uid,
        resourceVersion,
        propagation,
        gracePeriodSeconds,
      });
    }
    case "deleteCollection": {
      const outcome = await deleteRemaining(executor, action, cause);
      if (!outcome.ok || outcome.object.length === 0) return outcome;
      return { ok: false, status: conflictWith(`${outcome.object.length} ${action.type.resource} were left`) };
    }
    default:
      return unreachable(action);
  }
}

function subresourceOf(subresource: string | undefined): { readonly subresource?: string } {
  return subresource === undefined ? {} : { subresource };
}

function expectationOf(action: Action, written: ObjectLike | undefined): Expectation | undefined {
  const { type } = action;
  if (action.verb === "delete") return { type, key: action.key, revision: undefined, deletedUid: action.uid };
  if (action.verb === "deleteCollection") return undefined;
  if (action.verb === "create" && action.subresource !== undefined) return undefined;
  const isObject = written?.kind === type.kind && written.apiVersion === formatApiVersion(type);
  const revision = Number(written?.metadata?.resourceVersion);
  if (written === undefined || !isObject || !Number.isSafeInteger(revision)) return undefined;
  return { type, key: keyOf(written), revision, deletedUid: undefined };
}

function note(executor: Executor, event: EventNote | undefined, filling: string): void {
  if (event === undefined) return;
  const message = event.message.replaceAll("{name}", filling).replaceAll("{error}", filling);
  executor.recorder.record({ ...event, message }, executor.component);
}
