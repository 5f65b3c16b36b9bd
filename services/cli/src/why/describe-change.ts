// Describes a change to a stored object in a few words. Pure.
import { isJsonObject, type JsonObject } from "@keelson/api";

/** Fields that every write touches, and counters. */
const noise =
  /^(kind|apiVersion|metadata\.(managedFields|resourceVersion|generation|uid|creationTimestamp)|status\.observedGeneration)$/;
const pathsMax = 3;
const depthMax = 3;

export type ChangeText = {
  readonly text: string;
  /** True when only counts and conditions changed. */
  readonly isReport: boolean;
};

/** `before` is undefined for a creation, and `after` for a deletion. */
export function describeChange(before: JsonObject | undefined, after: JsonObject | undefined): ChangeText {
  if (before === undefined) return said("created");
  if (after === undefined) return said("deleted");
  const descriptions = [scheduled, unschedulable, terminating, waiting, phase, ready, replicas].flatMap(
    (say) => say(before, after) ?? [],
  );
  if (descriptions.length > 0) return said(descriptions.join(", "));
  const paths = [...changedPaths(before, after, "", 1)];
  const more = paths.length > pathsMax ? ` and ${paths.length - pathsMax} more` : "";
  const text =
    paths.length === 0 ? "updated it without changes" : `changed ${paths.slice(0, pathsMax).join(", ")}${more}`;
  return { text, isReport: paths.every((path) => path.startsWith("status")) };
}

const said = (text: string): ChangeText => ({ text, isReport: false });

type Describer = (before: JsonObject, after: JsonObject) => string | undefined;

const scheduled: Describer = (before, after) => {
  const node = word(after, "spec", "nodeName");
  return node === word(before, "spec", "nodeName") ? undefined : `scheduled it to ${node}`;
};

/** The scheduler's answer to "why is it Pending". */
const unschedulable: Describer = (before, after) => {
  const message = (object: JsonObject): string => {
    const condition = list(at(object, "status", "conditions")).find(({ type }) => type === "PodScheduled");
    return condition?.["status"] === "False" ? word(condition, "message") : "";
  };
  const now = message(after);
  return now === "" || now === message(before) ? undefined : `found no node: ${now}`;
};

const terminating: Describer = (before, after) =>
  at(before, "metadata", "deletionTimestamp") === undefined && at(after, "metadata", "deletionTimestamp") !== undefined
    ? "requested its deletion"
    : undefined;

/** The reason of a waiting container: `CrashLoopBackOff`, `ImagePullBackOff`. */
const waiting: Describer = (before, after) => {
  const reasons = (object: JsonObject): string =>
    list(at(object, "status", "containerStatuses"))
      .flatMap((container) => {
        const { state } = container;
        const [detail] = isJsonObject(state) ? [state["waiting"], state["terminated"]].filter(isJsonObject) : [];
        if (detail === undefined) return [];
        const [reason, message] = [word(detail, "reason"), word(detail, "message")];
        return `${word(container, "name")}: ${reason}${message === "" ? "" : ` (${message})`}`;
      })
      .join(", ");
  const now = reasons(after);
  return now === "" || now === reasons(before) ? undefined : now;
};

const phase: Describer = (before, after) => {
  const now = word(after, "status", "phase");
  return now === "" || now === word(before, "status", "phase") ? undefined : `reported it ${now}`;
};

const ready: Describer = (before, after) => {
  const isReady = (object: JsonObject): unknown =>
    list(at(object, "status", "conditions")).find((condition) => condition["type"] === "Ready")?.["status"];
  const now = isReady(after);
  if (now === undefined || now === isReady(before)) return undefined;
  return now === "True" ? "ready" : "not ready";
};

const replicas: Describer = (before, after) => {
  const [was, now] = [word(before, "spec", "replicas"), word(after, "spec", "replicas")];
  return was === now ? undefined : `scaled it from ${was || "1"} to ${now || "1"}`;
};

function* changedPaths(before: unknown, after: unknown, path: string, depth: number): Generator<string> {
  if (noise.test(path) || JSON.stringify(before) === JSON.stringify(after)) return;
  if (!isJsonObject(before) || !isJsonObject(after) || depth > depthMax) {
    yield path;
    return;
  }
  for (const name of new Set([...Object.keys(before), ...Object.keys(after)]))
    yield* changedPaths(before[name], after[name], path === "" ? name : `${path}.${name}`, depth + 1);
}

function at(object: JsonObject, ...path: readonly string[]): unknown {
  return path.reduce<unknown>((value, name) => (isJsonObject(value) ? value[name] : undefined), object);
}

/** Empty for a missing or non-scalar value. */
function word(object: JsonObject, ...path: readonly string[]): string {
  const value = at(object, ...path);
  return typeof value === "string" || typeof value === "number" ? String(value) : "";
}

function list(value: unknown): readonly JsonObject[] {
  return Array.isArray(value) ? value.filter(isJsonObject) : [];
}
