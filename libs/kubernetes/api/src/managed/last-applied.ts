// The last-applied-configuration annotation of client-side `kubectl apply`.
import { parseJson } from "../decode/json-parser.ts";
import type { Kind } from "../kinds/kind.ts";
import { isJsonObject } from "../object/json.ts";
import { formatApiVersion, type KubeObject } from "../object/kube-object.ts";
import { annotationsFit } from "../validation/object-meta-validation.ts";
import { compareFields, configuredFields } from "./compare.ts";
import { positionOfObject } from "./elements.ts";
import { sparse } from "./sparse.ts";
import { differenceFields, emptyFieldSet, type FieldSet } from "./field-set.ts";

export const lastAppliedAnnotation = "kubectl.kubernetes.io/last-applied-configuration";

/**
 * Keeps the annotation current during server-side apply, so that a later client-side apply can compute which fields to
 * remove.
 */
export function withLastApplied(object: KubeObject, configuration: object): KubeObject {
  const { annotations } = object.metadata;
  if (annotations?.[lastAppliedAnnotation] === undefined) return object;
  const { [lastAppliedAnnotation]: _old, ...rest } = annotations;
  const said = `${JSON.stringify(configuration, sortedKeys)}\n`;
  const next = { ...rest, [lastAppliedAnnotation]: said };
  return { ...object, metadata: { ...object.metadata, annotations: annotationsFit(next) ? next : rest } };
}

function sortedKeys(_name: string, value: unknown): unknown {
  if (!isJsonObject(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** Fields that still match the last client-side apply. kubectl may take them over without a conflict. */
export function lastAppliedFields(kind: Kind, live: KubeObject | undefined): FieldSet {
  const text = live?.metadata.annotations?.[lastAppliedAnnotation];
  const parsed = text === undefined ? undefined : parseJson(text);
  if (parsed?.ok !== true || !isJsonObject(parsed.value)) return emptyFieldSet;
  if (parsed.value["apiVersion"] !== formatApiVersion(kind)) return emptyFieldSet;
  const said = sparse(kind, parsed.value);
  if (!said.ok) return emptyFieldSet;
  const position = positionOfObject(kind);
  return differenceFields(configuredFields(said.value, position), compareFields(live, said.value, position).touched);
}
