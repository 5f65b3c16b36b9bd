// The objects that a change creates, updates and deletes, apart from pods and from the bookkeeping of controllers.
import { controllerOf, isTerminating, type KubeObject, objectKey, type ResourceType } from "@keelson/api";
import { idOf, refOf } from "../names.ts";
import type { ObjectChange, Rejection } from "../report.ts";
import type { Simulation } from "../simulation/simulate.ts";
import { changedField, fieldEdits } from "./fields.ts";

export function rejections({ replayed }: Simulation): readonly Rejection[] {
  return replayed.flatMap((one) =>
    one.result === "rejected"
      ? [{ object: refOf(one.write.type, { metadata: one.write }), message: one.message, runs: 1 }]
      : [],
  );
}

export function objectChanges(simulation: Simulation): readonly ObjectChange[] {
  const made = simulation.replayed.flatMap(({ write, result }) =>
    result === "rejected" || result === "unchanged" ? [] : write,
  );
  const direct = made.flatMap((write): ObjectChange[] => {
    if (write.isHook === true) return [];
    const action = write.wanted === undefined ? "deleted" : write.live === undefined ? "created" : "updated";
    const fields = fieldEdits(write).map(changedField);
    return [{ object: refOf(write.type, { metadata: write }), action, isDirect: true, fields, runs: 1 }];
  });
  const named = new Set(made.map((write) => idOf(refOf(write.type, { metadata: write }))));
  const indirect = appearances(simulation)
    .filter(({ type, object }) => !isBookkeeping(type, object))
    .map(({ type, object, action }) => ({ object: refOf(type, object), action, isDirect: false, fields: [], runs: 1 }));
  return [...direct, ...indirect.filter(({ object }) => !named.has(idOf(object)))];
}

export type Appearance = {
  readonly type: ResourceType;
  readonly object: KubeObject;
  readonly action: "created" | "deleted";
};

const knownAppearances = new WeakMap<Simulation, readonly Appearance[]>();

/** An object that is terminating counts as deleted, and is given in its last state. */
export function appearances(simulation: Simulation): readonly Appearance[] {
  const found = knownAppearances.get(simulation) ?? [...findAppearances(simulation)];
  knownAppearances.set(simulation, found);
  return found;
}

function* findAppearances({ scenario, before, after, generated, addedNodes }: Simulation): Generator<Appearance> {
  // These are only assumed to appear, as a caveat says.
  const assumed = new Set([
    ...generated.map(({ object }) => `${object.kind} ${objectKey(object.namespace, object.name)}`),
    ...addedNodes.map(({ name }) => `Node ${name}`),
  ]);
  for (const { type } of scenario.snapshot.collections.values()) {
    const kind = { group: type.group, kind: type.kind };
    const [earlier, later] = [before.state.of(kind), after.state.of(kind)];
    for (const [key, object] of earlier) {
      const now = later.get(key);
      if (now !== object && !isTerminating(object) && (now === undefined || isTerminating(now)))
        yield { type, object: now ?? object, action: "deleted" };
    }
    for (const [key, object] of later)
      if (!earlier.has(key) && !assumed.has(`${type.kind} ${key}`)) yield { type, object, action: "created" };
  }
}

/** Pods and volumes have findings of their own. */
export function isBookkeeping({ kind }: ResourceType, object: KubeObject): boolean {
  const { name } = object.metadata;
  const owner = controllerOf(object)?.kind;
  if (["Pod", "PersistentVolume", "EndpointSlice", "ControllerRevision"].includes(kind)) return true;
  if (owner === "Pod" || (owner === "Deployment" && kind === "ReplicaSet")) return true;
  return (kind === "ServiceAccount" && name === "default") || (kind === "ConfigMap" && name === "kube-root-ca.crt");
}
