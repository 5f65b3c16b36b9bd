// Compares requests with the log, in both directions: each request had the effect that its response stated, and each
// change has a request. It also replays the log for the workloads' invariants. It is pure.
import { isTerminating, type JsonObject, objectsAt, textAt } from "@keelson/api";
import type { LedgerChange, LedgerFinding, LedgerRequest, LedgerRule, Transition } from "./contract.ts";
import { type LogState, type Workload } from "./workloads/workload.ts";
import { resourceVersionOf } from "./writer.ts";

export type Evidence = {
  readonly requests: readonly LedgerRequest[];
  readonly changes: readonly LedgerChange[];
  /** By name. An object belongs to the workload with whose name its own begins. */
  readonly workloads: ReadonlyMap<string, Workload>;
};

type Problem = readonly [rule: LedgerRule, message: string];
/** The changes of each object, oldest first, by `RESOURCE/NAME`. */
type Histories = ReadonlyMap<string, readonly Transition[]>;

export function judgeLog({ requests, changes, workloads }: Evidence): LedgerFinding[] {
  const transitions = withPredecessors(changes);
  const byRequest = Map.groupBy(transitions, ({ request }) => request);
  const histories = Map.groupBy(transitions, objectNameOf);
  const findings: LedgerFinding[] = [];
  for (const request of requests) {
    const problem = judgeRequest(request, byRequest.get(request.id) ?? [], histories);
    if (problem === undefined) continue;
    const [rule, message] = problem;
    findings.push({ rule, workload: request.workload, message: `${describeRequest(request)}, but ${message}` });
  }
  const ids = new Set(requests.map(({ id }) => id));
  for (const [name, workload] of workloads) {
    const own = transitions.filter((change) => change.name.startsWith(name));
    for (const [rule, message] of replay(workload, own, ids)) findings.push({ rule, workload: name, message });
  }
  return findings;
}

function withPredecessors(changes: readonly LedgerChange[]): Transition[] {
  const objects = new Map<string, JsonObject | undefined>();
  return changes.map((change) => {
    const before = objects.get(objectNameOf(change));
    objects.set(objectNameOf(change), change.object);
    return { ...change, before };
  });
}

/** `made` includes changes of other resources, such as the charge to a budget. */
function judgeRequest(request: LedgerRequest, made: readonly Transition[], histories: Histories): Problem | undefined {
  const { effect, outcome } = request;
  const own = made.filter(({ resource }) => resource === request.resource);
  if (outcome === "refused" && made.length > 0) return ["refused-but-applied", `it ${describeChanges(made)}`];
  if (effect.kind === "delete-collection") return judgeCollectionDelete(request, own, effect.selects);
  const times = effect.kind === "delete" ? new Set(own.map(({ before }) => objectUid(before))).size : own.length;
  if (times > 1) return ["applied-twice", `it ${describeChanges(own)}`];
  if (outcome !== "accepted") return undefined;
  const last = own.at(-1);
  if (last === undefined) return isTrueNoOp(request, histories) ? undefined : ["lost", "the log has no change of it"];
  if (effect.kind === "delete") {
    const isDeleted = last.object === undefined || isTerminating(last.object);
    return isDeleted ? undefined : ["lost", `it only ${describeChanges(own)}`];
  }
  const stated = resourceVersionOf(request.response);
  if (stated === last.revision) return undefined;
  return ["wrong-response", `it ${describeChanges(own)} and returned version ${stated}`];
}

/** A success without a change must return a version that needed none, and that was not replaced before the request. */
function isTrueNoOp({ effect, resource, response, knownRevision }: LedgerRequest, histories: Histories): boolean {
  const history = histories.get(objectNameOf({ resource, name: textAt(response, "metadata", "name") })) ?? [];
  const stated = resourceVersionOf(response);
  const index = history.findIndex(({ revision }) => revision === stated);
  const version = history[index]?.object;
  const replacedAt = history[index + 1]?.revision ?? Number.POSITIVE_INFINITY;
  if (version === undefined || replacedAt <= knownRevision) return false;
  return effect.kind === "set" ? effect.isSet(version) : effect.kind === "delete" && isTerminating(version);
}

function judgeCollectionDelete(
  { outcome, response }: LedgerRequest,
  own: readonly Transition[],
  selects: (object: JsonObject) => boolean,
): Problem | undefined {
  if (new Set(own.map(({ name }) => name)).size < own.length) return ["applied-twice", `it ${describeChanges(own)}`];
  const outside = own.filter(({ before }) => before === undefined || !selects(before));
  if (outside.length > 0) return ["wrong-object", `it ${describeChanges(outside)}, outside its selector`];
  if (outcome !== "accepted") return undefined;
  const returned = new Set(objectsAt(response, "items").map(objectUid));
  const unnamed = own.filter(({ before }) => !returned.has(objectUid(before)));
  if (unnamed.length > 0) return ["wrong-response", `it ${describeChanges(unnamed)}, which it did not return`];
  return returned.size > own.length
    ? ["lost", `it returned ${returned.size} objects and deleted ${own.length}`]
    : undefined;
}

/** A revision is applied as a whole before any invariant is checked, because it is one transaction. */
function* replay(workload: Workload, changes: readonly Transition[], ids: ReadonlySet<string>): Generator<Problem> {
  const latest = new Map<string, Transition>();
  const byRequest = Map.groupBy(changes, ({ request }) => request);
  const state: LogState = {
    objects: (resource) =>
      [...latest.values()].flatMap((one) =>
        one.resource === resource && one.object !== undefined ? [one.object] : [],
      ),
    changesOf: (request) => byRequest.get(request) ?? [],
  };
  for (const [revision, together] of Map.groupBy(changes, (change) => change.revision)) {
    for (const change of together) {
      if (ids.has(change.request) || workload.needsNoRequest?.(change, state) === true) continue;
      yield ["unrequested", `something ${describeChanges([change])} without a request`];
    }
    for (const change of together) {
      if (change.object === undefined) latest.delete(objectNameOf(change));
      else latest.set(objectNameOf(change), change);
    }
    for (const change of together) {
      const violation = workload.violationBy?.(change, state);
      if (violation !== undefined) yield ["invariant", `at revision ${revision}, ${violation}`];
    }
  }
  for (const violation of workload.violationsSeen?.() ?? []) yield ["invariant", violation];
}

function objectNameOf({ resource, name }: Pick<LedgerChange, "resource" | "name">): string {
  return `${resource}/${name}`;
}

function objectUid(object: JsonObject | undefined): string {
  return textAt(object, "metadata", "uid");
}

function describeRequest({ id, what, status, outcome }: LedgerRequest): string {
  const retryAfter = outcome === "refused" && status >= 500 ? " with Retry-After" : "";
  return `${what} (${id}) got ${status === 0 ? "no response" : status}${retryAfter}`;
}

function describeChanges(changes: readonly Transition[]): string {
  return changes
    .map((change) => `${verbOf(change)} ${objectNameOf(change)} at revision ${change.revision}`)
    .join(" and ");
}

function verbOf({ before, object }: Transition): string {
  if (object === undefined) return "deleted";
  return before === undefined ? "created" : "changed";
}
