// CRD settings that are JSON paths into the object: selectable fields and the scale subresource.
import {
  type CustomResourceDefinition,
  type CustomScale,
  draftOf,
  emptyObject,
  isJsonObject,
  type KubeObject,
} from "@keelson/api";
import { parseJsonPath, valuesAt } from "../schema/json-path.ts";

type Version = CustomResourceDefinition["spec"]["versions"][number];

/** Accessors keyed by the field selector's name, e.g. `spec.color`. */
export function selectableOf({ selectableFields = [] }: Version): ReadonlyMap<string, (object: KubeObject) => string> {
  return new Map(selectableFields.map(({ jsonPath }) => [jsonPath.replace(/^\./, ""), textAt(jsonPath)]));
}

export function scaleOf({ subresources }: Version): CustomScale | undefined {
  const scale = subresources?.scale;
  if (scale === undefined) return undefined;
  const { specReplicasPath, statusReplicasPath, labelSelectorPath = "" } = scale;
  return {
    replicas: (object) => numberAt(object, specReplicasPath),
    current: (object) => numberAt(object, statusReplicasPath) ?? 0,
    selector: labelSelectorPath === "" ? undefined : textAt(labelSelectorPath),
    withReplicas: (object, replicas) => withValue(object, specReplicasPath.split(".").slice(1), replicas),
  };
}

function valueAt(object: KubeObject, path: string): unknown {
  const parsed = parseJsonPath(path);
  return parsed === undefined ? undefined : valuesAt(object, parsed)[0];
}

function numberAt(object: KubeObject, path: string): number | undefined {
  const value = valueAt(object, path);
  return typeof value === "number" ? value : undefined;
}

/** Reads a scalar as a string; anything else is empty. */
function textAt(path: string): (object: KubeObject) => string {
  return (object) => {
    const value = valueAt(object, path);
    return value === undefined || typeof value === "object" ? "" : String(value as string | number | bigint | boolean);
  };
}

function withValue(object: KubeObject, steps: readonly string[], value: unknown): KubeObject {
  const draft = draftOf(object) as Record<string, unknown>;
  let at = draft;
  for (const step of steps.slice(0, -1)) {
    if (!isJsonObject(at[step])) at[step] = emptyObject();
    at = at[step] as Record<string, unknown>;
  }
  const last = steps.at(-1);
  if (last !== undefined) at[last] = value;
  return draft as KubeObject;
}
