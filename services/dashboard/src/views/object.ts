// One object: its summary, its YAML with blame, its causes and its Events.
import { fieldAt, type JsonObject, type JsonValue, listAt, objectAt, textAt } from "@keelson/api";
import { ApiError } from "@keelson/control";
import { type Blame, type Change, mapSecretValues, pageItemsDefault, type PastEvent } from "@keelson/history";
import { hidePrivateKeys } from "@keelson/history/redaction";
import type { Explanation } from "@keelson/why";
import { orElse } from "../cluster/api.ts";
import { latestItems } from "../cluster/latest-items.ts";
import { type State, stateOf } from "../cluster/health.ts";
import { atRevision, historyScope, pathOf, type Target } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { describeObject, describers } from "../describe/describe.ts";
import { type Detail, shortened } from "../describe/detail.ts";
import { detailObjectsMax } from "../limits.ts";
import { type At, type Operation, poll } from "../operation.ts";

export type ObjectParameters = At & { readonly target: Target };

export type Condition = Record<"type" | "status" | "reason" | "message", string> & {
  readonly sinceMs: number | undefined;
};

export type Container = Record<"name" | "image" | "state" | "restarts" | "requests" | "limits", string>;

export type ActionName = "edit" | "scale" | "restart" | "cordon" | "uncordon" | "drain" | "delete";

export type Summary = {
  readonly kind: string;
  readonly state: State;
  readonly createdMs: number;
  /** Set if the object no longer exists. The summary is then of its last version. */
  readonly deletion: Change | undefined;
  /** What `kubectl describe` says besides the rest of this summary. */
  readonly details: readonly Detail[];
  readonly labels: readonly (readonly [string, string])[];
  readonly annotations: readonly (readonly [string, string])[];
  readonly conditions: readonly Condition[];
  /** Of the pod, or of the workload's template. */
  readonly containers: readonly Container[];
  readonly replicas: number;
  /** What the user may do with it. Nothing can be done in the past. */
  readonly actions: readonly ActionName[];
  readonly mayExec: boolean;
};

type Version = { readonly object: JsonObject; readonly deletion: Change | undefined; readonly at: number | undefined };

/** The object at a revision or, if it had been deleted by then, just before its deletion. */
export async function lastVersion(user: User, { target, at }: ObjectParameters): Promise<Version> {
  const current = await user.object(target, at);
  if (current !== undefined) return { object: current, deletion: undefined, at };
  const query = { ...historyScope(target), until: at, all: true, limit: 1 };
  const [deletion] = (await user.api.history.get<{ items: Change[] }>("changes", query)).items;
  const last = deletion && (await user.object(target, deletion.revision - 1));
  if (deletion !== undefined && last !== undefined) return { object: last, deletion, at: deletion.revision - 1 };
  const message = `${target.resource}/${target.name} ${at === undefined ? "does not exist" : "did not exist at that time"}`;
  throw new ApiError({ code: 404, body: { message } });
}

export function podSpecOf(object: JsonObject): JsonValue | undefined {
  const places = [["spec"], ["spec", "template", "spec"], ["spec", "jobTemplate", "spec", "template", "spec"]];
  return places.map((path) => fieldAt(object, ...path)).find((spec) => listAt(spec, "containers").length > 0);
}

export const object: Operation<ObjectParameters, Summary> = (context, parameters) =>
  poll(context, { at: parameters.at, intervalMs: 1_000 }, async (): Promise<Summary> => {
    const { user } = context;
    const { target } = parameters;
    const { object: whole, deletion, at } = await lastVersion(user, parameters);
    const isSecret = target.resource === "secrets";
    const found = isSecret ? whole : hidePrivateKeys(whole);
    const isLive = at === undefined;
    const isRunning = isLive && target.resource === "pods" && textAt(found, "status", "phase") === "Running";
    // People and tools repeat a Secret's values in its labels and annotations.
    const labels = objectAt(isSecret ? mapSecretValues(found, () => "") : found, "metadata", "labels");
    const annotations = isSecret ? {} : objectAt(found, "metadata", "annotations");
    return {
      kind: (await user.kind(target.resource)).kind,
      state: deletion === undefined ? stateOf(target.resource, found) : { health: "done", label: "Deleted" },
      createdMs: Date.parse(textAt(found, "metadata", "creationTimestamp")),
      deletion,
      details: describeObject(target.resource, {
        object: found,
        namespace: target.namespace,
        related: await relatedTo(user, target, at),
      }),
      labels: scalarsOf(labels),
      annotations: scalarsOf(annotations)
        .filter(([key]) => !key.endsWith("/last-applied-configuration"))
        .map(([key, value]) => [key, shortened(value)]),
      conditions: listAt(found, "status", "conditions").map(conditionFrom),
      containers: containersOf(found),
      replicas: Number(textAt(found, "spec", "replicas")),
      actions: isLive ? await actionsOf(user, target, found) : [],
      mayExec: isRunning && (await user.may("create", target, "exec")),
    };
  });

const relatedFreshMs = 5_000;

/** Undefined if the kind needs none, if the user may not list them, or if there are too many to sum up. */
async function relatedTo(
  user: User,
  target: Target,
  at: number | undefined,
): Promise<readonly JsonObject[] | undefined> {
  const { resource, query } = describers.get(target.resource)?.related?.(target) ?? {};
  if (resource === undefined) return undefined;
  const path = pathOf(await user.kind(resource), target.namespace);
  const all = { ...query, limit: detailObjectsMax, ...atRevision(at) };
  const list = await user.remember(JSON.stringify([path, all]), relatedFreshMs, () =>
    orElse(user.api.get(path, all), undefined),
  );
  return list === undefined || textAt(list, "metadata", "continue") !== ""
    ? undefined
    : (listAt(list, "items") as JsonObject[]);
}

function scalarsOf(map: JsonObject): (readonly [string, string])[] {
  return Object.entries(map).flatMap(([key, value]) =>
    typeof value === "object" ? [] : [[key, String(value)] as const],
  );
}

function conditionFrom(condition: JsonValue): Condition {
  const text = (field: string): string => textAt(condition, field);
  const sinceMs = Date.parse(text("lastTransitionTime")) || undefined;
  return { type: text("type"), status: text("status"), reason: text("reason"), message: text("message"), sinceMs };
}

function containersOf(found: JsonObject): readonly Container[] {
  const statuses = ["initContainerStatuses", "containerStatuses"].flatMap((list) => listAt(found, "status", list));
  const containers = ["containers", "initContainers"].flatMap((list) => listAt(podSpecOf(found), list));
  return containers.map((container) => {
    const status = statuses.find((one) => textAt(one, "name") === textAt(container, "name"));
    const [state, detail] = Object.entries(objectAt(status, "state"))[0] ?? ["", {}];
    const amounts = (part: string): string =>
      scalarsOf(objectAt(container, "resources", part))
        .map((entry) => entry.join(" "))
        .join(", ");
    return {
      name: textAt(container, "name"),
      image: textAt(container, "image"),
      state: textAt(detail, "reason") || state,
      restarts: textAt(status, "restartCount"),
      requests: amounts("requests"),
      limits: amounts("limits"),
    };
  });
}

const restartable: ReadonlySet<string> = new Set(["deployments.apps", "statefulsets.apps", "daemonsets.apps"]);

async function actionsOf(user: User, target: Target, found: JsonObject): Promise<readonly ActionName[]> {
  const { subresources } = await user.kind(target.resource);
  const isNode = target.resource === "nodes";
  const mayPatch = await user.may("patch", target);
  const allowed: readonly (readonly [ActionName, boolean])[] = [
    ["edit", await user.may("update", target)],
    ["scale", subresources.includes("scale") && (await user.may("patch", target, "scale"))],
    ["restart", restartable.has(target.resource) && mayPatch],
    [fieldAt(found, "spec", "unschedulable") === true ? "uncordon" : "cordon", isNode && mayPatch],
    [
      "drain",
      isNode && mayPatch && (await user.may("create", { resource: "pods", namespace: "", name: "" }, "eviction")),
    ],
    ["delete", await user.may("delete", target)],
  ];
  return allowed.flatMap(([name, isAllowed]) => (isAllowed ? [name] : []));
}

export const blame: Operation<ObjectParameters & { readonly hasStatus: boolean }, Blame> = (
  context,
  { target, at, hasStatus },
) =>
  poll(context, { at, intervalMs: 2_000 }, () =>
    context.user.api.history.get<Blame>("blames", { ...historyScope(target), until: at, all: hasStatus }),
  );

export const causes: Operation<ObjectParameters, Explanation> = (context, { target, at }) =>
  poll(context, { at, intervalMs: 2_000 }, () =>
    context.user.api.history.get<Explanation>("explanations", { ...historyScope(target), until: at }),
  );

/** Newest first. An Event that repeats is listed once. */
export const events: Operation<ObjectParameters, readonly PastEvent[]> = (context, { target, at }) =>
  poll(context, { at, intervalMs: 3_000 }, async () => {
    const query = { ...historyScope(target), until: at, limit: pageItemsDefault };
    const items = await orElse(latestItems<PastEvent>(context.user.api, "events", query), []);
    return [...Map.groupBy(items, ({ reason, message }) => `${reason} ${message}`).values()].flatMap((same) =>
      same.slice(0, 1),
    );
  });
