// Names the pods on which an undo has no effect until they restart: those that started with a value of a Secret or a
// ConfigMap that it takes back, and those whose token belongs to a deleted ServiceAccount.
import {
  fieldAt,
  isTerminating,
  jsonEqual,
  type JsonObject,
  type JsonValue,
  listAt,
  objectAt,
  textAt,
} from "@keelson/api";
import { accountOf, referencesOf } from "@keelson/findings";
import { builtinRef, displayName, type Found, isResource, isSecret, keyOfRef, uidOf } from "@keelson/history";
import { type Aftermath, listAll } from "./aftermath.ts";
import type { Planned, Planner } from "./planner.ts";
import { hasFinished } from "./restorable.ts";

/** `start` is the revision before what is taken back. Pods that the undo replaces anyway are left out. */
export async function noteRestarts(planner: Planner, aftermath: Aftermath, start: number): Promise<void> {
  const { reader } = planner;
  const read = planner.planned.filter((planned) => isRestoredAccount(planned) || changedKeys(planned).size > 0);
  for (const [namespace, steps] of Map.groupBy(read, ({ step }) => step.ref.namespace)) {
    const everyPod = builtinRef("pods", namespace, "");
    if (!(await reader.mayRead(everyPod))) {
      for (const { step } of steps)
        planner.note(step.ref, "restart", "pods that use it may have to restart. You may not list them");
      continue;
    }
    for (const pod of await listAll(reader, everyPod)) {
      if (isTerminating(pod.object) || hasFinished(pod.ref, pod.object)) continue;
      const message = await whyRestart(planner, pod, { steps, start });
      if (message !== undefined && (await aftermath.causeOf(pod)) === undefined)
        planner.note(pod.ref, "restart", message);
    }
  }
}

async function whyRestart(
  { reader }: Planner,
  pod: Found,
  { steps, start }: { readonly steps: readonly Planned[]; readonly start: number },
): Promise<string | undefined> {
  const references = Map.groupBy(referencesOf(pod.object), ({ ref }) => keyOfRef(ref));
  for (const planned of steps) {
    const { ref } = planned.step;
    if (isRestoredAccount(planned) && keyOfRef(accountOf(pod.object)) === keyOfRef(ref) && hasToken(pod.object))
      return `has a token of the deleted ${displayName(ref)}, which stays invalid: it must restart`;
    const uses = references.get(keyOfRef(ref));
    if (uses === undefined) continue;
    const changed = changedKeys(planned);
    // A container that ran before the first change has read the values that the undo brings back.
    const first = [...reader.changesOf(keyOfRef(ref)).filter(({ revision }) => revision > start)].at(-1);
    const started = startedSince(pod.object, await reader.get(pod.ref, (first?.revision ?? start + 1) - 1));
    const stale = uses.filter(
      ({ keys, container }) =>
        (keys.length === 0 || keys.some((key) => changed.has(key))) &&
        (container === "" ? started.size > 0 : started.has(container)),
    );
    const value = `started with a value of ${displayName(ref)} that is taken back`;
    if (stale.some(({ container }) => container !== ""))
      return `${value}, and has it in its environment: it must restart`;
    if (stale.length > 0)
      return `${value}: it must restart, unless it reads the file again and mounts it without subPath`;
  }
  return undefined;
}

function isRestoredAccount({ step }: Planned): boolean {
  return step.action === "create" && isResource(step.ref, "serviceaccounts");
}

function changedKeys({ step: { ref }, before, after }: Planned): ReadonlySet<string> {
  if (!isSecret(ref) && !isResource(ref, "configmaps")) return new Set();
  const [old = {}, now = {}] = [before, after].map((one) => ({
    ...objectAt(one, "data"),
    ...objectAt(one, "binaryData"),
  }));
  return new Set(Object.keys({ ...old, ...now }).filter((key) => !jsonEqual(old[key], now[key])));
}

function hasToken(pod: JsonObject): boolean {
  const sources = listAt(pod, "spec", "volumes").flatMap((volume) => listAt(volume, "projected", "sources"));
  return (
    startedSince(pod, undefined).size > 0 && sources.some((one) => fieldAt(one, "serviceAccountToken") !== undefined)
  );
}

/** Returns the containers whose present run began after the earlier version of the pod. One that waits will read again. */
function startedSince(pod: JsonObject, earlier: JsonObject | undefined): ReadonlySet<string> {
  const runOf = (status: JsonValue): string =>
    ["name", "containerID", "restartCount"].map((field) => textAt(status, field)).join(" ");
  const earlierRuns = new Set(uidOf(earlier) === uidOf(pod) ? lastingRuns(earlier).map(runOf) : []);
  return new Set(lastingRuns(pod).flatMap((status) => (earlierRuns.has(runOf(status)) ? [] : textAt(status, "name"))));
}

/** Returns the statuses of the containers that run, and of the init containers that are complete. */
function lastingRuns(pod: JsonObject | undefined): readonly JsonValue[] {
  const runs = (status: JsonValue): boolean => fieldAt(status, "state", "running") !== undefined;
  const isComplete = (status: JsonValue): boolean => fieldAt(status, "state", "terminated", "exitCode") === 0;
  return [
    ...listAt(pod, "status", "initContainerStatuses").filter((status) => runs(status) || isComplete(status)),
    ...listAt(pod, "status", "containerStatuses").filter(runs),
  ];
}
