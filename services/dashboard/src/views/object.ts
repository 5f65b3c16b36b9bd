// One object: its summary, its YAML with blame, and its causes.
import { fieldAt, type JsonObject, type JsonValue, listAt, numberAt, objectAt, textAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import { ApiError } from "@keelson/control";
import {
  type Blame,
  type BlameLine,
  builtinRef,
  type Change,
  lacksValues,
  mapSecretValues,
  withoutBookkeeping,
  yamlLines,
} from "@keelson/history";
import { hidePrivateKeys, hideSensitive } from "@keelson/history/redaction";
import type { Explanation } from "@keelson/why";
import { orElse } from "../cluster/api.ts";
import { type State, stateOf } from "../cluster/health.ts";
import { hasCurrentHistory, hasHistory, requireSaved } from "../cluster/history.ts";
import { atRevision, historyScope, pathOf, type Target } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { describeObject, describers } from "../describe/describe.ts";
import { type Detail, shortened } from "../describe/detail.ts";
import { detailObjectsMax } from "../limits.ts";
import { type At, type Operation, poll } from "../operation.ts";
import { resolveWhen } from "./clock.ts";

export type ObjectParameters = At & { readonly target: Target };

export type Condition = Record<"type" | "status" | "reason" | "message", string> & {
  readonly sinceMs: number | undefined;
};

export type Container = Record<"name" | "image" | "state" | "restarts" | "requests" | "limits", string>;

export type ActionName = "edit" | "scale" | "restart" | "cordon" | "uncordon" | "drain" | "delete";

export type Gone = {
  /** Undefined if the recording does not have it yet. */
  readonly deletion: Change | undefined;
  /** False if it went during a gap of the recording. It may then have had later versions than the one that is shown. */
  readonly isLastVersion: boolean;
};

export type Summary = {
  readonly kind: string;
  readonly state: State;
  readonly createdMs: number;
  /** Set if the object no longer exists. */
  readonly gone: Gone | undefined;
  /** What `kubectl describe` says besides the rest of this summary. */
  readonly details: readonly Detail[];
  readonly labels: readonly (readonly [string, string])[];
  readonly annotations: readonly (readonly [string, string])[];
  readonly conditions: readonly Condition[];
  /** Of the pod, or of the workload's template. */
  readonly containers: readonly Container[];
  /** The one that kubectl takes if none is named. */
  readonly defaultContainer: string;
  /** Of its scale subresource. Undefined if it cannot be scaled, or has no count yet. */
  readonly replicas: number | undefined;
  /** What the user may do with it. Nothing can be done in the past. */
  readonly actions: readonly ActionName[];
  readonly mayExec: boolean;
};

type Version = { readonly object: JsonObject; readonly gone: Gone | undefined; readonly at: number | undefined };

/** The object at a revision or, if it had been deleted by then, the last version that the history has seen. */
export async function lastVersion(user: User, { target, at }: ObjectParameters): Promise<Version> {
  requireSaved(user, await user.kind(target.resource), target.namespace, target.name);
  const current = await user.object(target, at);
  if (current !== undefined) return { object: current, gone: undefined, at };
  const isAway = at === undefined && user.recorderProbe?.outage !== undefined;
  const last = !isAway && (await hasHistory(user)) ? await lastSeen(user, { target, at }) : undefined;
  if (last !== undefined) return last;
  const message = `${target.resource}/${target.name} ${at === undefined ? "does not exist" : "did not exist at that time"}`;
  throw new ApiError({ code: 404, body: { message } });
}

async function lastSeen(user: User, { target, at }: ObjectParameters): Promise<Version | undefined> {
  const until = at ?? (await resolveWhen(user.api, "now")).revision;
  const query = { ...historyScope(target), until, all: true, limit: 1 };
  const [latest] = (await user.api.history.get<{ items: Change[] }>("changes", query)).items;
  const deletion = latest?.type === "delete" ? latest : undefined;
  const revision = deletion === undefined ? until : deletion.revision - 1;
  const object = await user.object(target, revision);
  const isLastVersion = deletion !== undefined && deletion.authorFrom !== "list";
  return object && { object, gone: { deletion, isLastVersion }, at: revision };
}

export function podSpecOf(object: JsonObject): JsonValue | undefined {
  const places = [["spec"], ["spec", "template", "spec"], ["spec", "jobTemplate", "spec", "template", "spec"]];
  return places.map((path) => fieldAt(object, ...path)).find((spec) => listAt(spec, "containers").length > 0);
}

export const object: Operation<ObjectParameters, Summary> = (context, parameters) =>
  poll(context, { at: parameters.at, intervalMs: 1_000 }, async (): Promise<Summary> => {
    const { user } = context;
    const { target } = parameters;
    const { object: whole, gone, at } = await lastVersion(user, parameters);
    const isSecret = target.resource === "secrets";
    const found = isSecret ? whole : hidePrivateKeys(whole);
    const isLive = at === undefined;
    const isRunning = isLive && target.resource === "pods" && textAt(found, "status", "phase") === "Running";
    // People and tools repeat a Secret's values in its labels and annotations.
    const labels = objectAt(isSecret ? mapSecretValues(found, () => "") : found, "metadata", "labels");
    const annotations = isSecret ? {} : objectAt(found, "metadata", "annotations");
    const actions = isLive ? await actionsOf(user, target, found) : [];
    const containers = containersOf(found);
    const chosen = textAt(found, "metadata", "annotations", "kubectl.kubernetes.io/default-container");
    return {
      kind: (await user.kind(target.resource)).kind,
      state: gone === undefined ? stateOf(target.resource, found) : { health: "done", label: "Deleted" },
      createdMs: Date.parse(textAt(found, "metadata", "creationTimestamp")),
      gone,
      details: describeObject(target.resource, {
        object: found,
        namespace: target.namespace,
        related: await relatedTo(user, target, at),
        lacksValues: user.isSaved ? "not in this file" : lacksValues(found) ? "not recorded" : undefined,
      }),
      labels: scalarsOf(labels),
      annotations: scalarsOf(annotations)
        .filter(([key]) => !key.endsWith("/last-applied-configuration"))
        .map(([key, value]) => [key, shortened(value)]),
      conditions: listAt(found, "status", "conditions").map(conditionFrom),
      containers,
      defaultContainer: (containers.find(({ name }) => name === chosen) ?? containers[0])?.name ?? "",
      replicas: actions.includes("scale") ? await replicasOf(user, target) : undefined,
      actions,
      mayExec: isRunning && (await user.may("create", target, "exec")),
    };
  });

/** The scale subresource of a custom resource fails while the field of its count is missing. */
async function replicasOf(user: User, { resource, namespace, name }: Target): Promise<number | undefined> {
  const { code, body } = await user.api.send("GET", `${pathOf(await user.kind(resource), namespace, name)}/scale`);
  return code === 200 ? (numberAt(body, "spec", "replicas") ?? 0) : undefined;
}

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

/** Without a history that is up to date, the lines are those of the cluster's object, and have no blame. */
export type Yaml = Pick<Blame, "changes"> & {
  readonly lines: readonly (Pick<BlameLine, "text"> & Partial<Pick<BlameLine, "revision" | "before">>)[];
  readonly hasBlame: boolean;
};

export const blame: Operation<ObjectParameters & { readonly hasStatus: boolean }, Yaml> = (context, parameters) =>
  poll(context, { at: parameters.at, intervalMs: 2_000 }, async () => {
    const { user } = context;
    const { target, at, hasStatus } = parameters;
    if (at !== undefined || (await hasCurrentHistory(user))) {
      const query = { ...historyScope(target), until: at, all: hasStatus };
      // A recording may lack the kind, or an object that is a moment old.
      const blamed = await user.api.history.get<Blame>("blames", query).catch((error: unknown) => {
        if (at !== undefined || user.api.router === undefined || !(error instanceof AppError)) throw error;
      });
      if (blamed !== undefined) return { ...blamed, hasBlame: true };
    }
    const found = withoutBookkeeping((await lastVersion(user, parameters)).object, { hasStatus });
    const { after = {} } = hideSensitive(builtinRef(target.resource, "", ""), { before: undefined, after: found });
    return { lines: yamlLines(after).map(({ text }) => ({ text })), changes: [], hasBlame: false };
  });

export const causes: Operation<ObjectParameters, Explanation> = (context, { target, at }) =>
  poll(context, { at, intervalMs: 2_000 }, () =>
    context.user.api.history.get<Explanation>("explanations", { ...historyScope(target), until: at }),
  );
