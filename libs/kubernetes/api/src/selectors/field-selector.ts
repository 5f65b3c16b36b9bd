// Field selectors: `status.phase!=Failed,spec.nodeName=n1`. A table lists the selectable fields of each kind; other
// fields are rejected with upstream's message.
import type { Kind } from "../kinds/kind.ts";
import { isJsonObject } from "../object/json.ts";
import { type GroupVersionKind, type KubeObject, parseApiVersion } from "../object/kube-object.ts";
import { plainText } from "../values/plain-text.ts";

export type FieldRequirement = { readonly field: string; readonly equal: boolean; readonly value: string };
export type FieldSelector = readonly FieldRequirement[];
export type ParsedFieldSelector =
  | { readonly ok: true; readonly selector: FieldSelector }
  | { readonly ok: false; readonly message: string };

type Read = (object: KubeObject) => string;
type Fields = Readonly<Record<string, Read>>;

/** A reader of the value at a path; absent reads as empty, scalars as their text. */
function at(path: string, whenAbsent = ""): Read {
  const steps = path.split(".");
  return (object) => {
    let value: unknown = object;
    for (const step of steps)
      value = typeof value === "object" && value !== null ? (value as Record<string, unknown>)[step] : undefined;
    return value === undefined || value === null ? whenAbsent : plainText(value);
  };
}

function paths(...names: readonly string[]): Fields {
  return Object.fromEntries(names.map((name) => [name, at(name)]));
}

const podFields: Fields = {
  ...paths(
    "spec.nodeName",
    "spec.restartPolicy",
    "spec.schedulerName",
    "spec.serviceAccountName",
    "status.phase",
    "status.podIP",
    "status.nominatedNodeName",
  ),
  "spec.host": at("spec.nodeName"),
  "spec.hostNetwork": at("spec.hostNetwork", "false"),
  "status.podIPs": (object) =>
    ((object["status"] as { podIPs?: { ip?: string }[] } | undefined)?.podIPs ?? [])
      .map((entry) => entry.ip ?? "")
      .join(","),
};
const eventFields: Fields = {
  ...paths("reason", "type"),
  ...paths(
    "involvedObject.kind",
    "involvedObject.namespace",
    "involvedObject.name",
    "involvedObject.uid",
    "involvedObject.apiVersion",
    "involvedObject.resourceVersion",
    "involvedObject.fieldPath",
  ),
  reportingComponent: (object) => at("reportingComponent")(object) || at("source.component")(object),
  source: (object) => at("source.component")(object) || at("reportingComponent")(object),
};
const groupedEventFields: Fields = {
  ...paths(
    "reason",
    "type",
    "regarding.kind",
    "regarding.namespace",
    "regarding.name",
    "regarding.uid",
    "regarding.apiVersion",
    "regarding.resourceVersion",
    "regarding.fieldPath",
  ),
  reportingController: at("reportingController"),
};

/** Kind (with group where not core) → fields beyond metadata.name and metadata.namespace. */
const fieldsOfKind: Readonly<Record<string, Fields>> = {
  Pod: podFields,
  Node: { "spec.unschedulable": at("spec.unschedulable", "false") },
  ReplicationController: { "status.replicas": at("status.replicas", "0") },
  "ReplicaSet.apps": { "status.replicas": at("status.replicas", "0") },
  Event: eventFields,
  "Event.events.k8s.io": groupedEventFields,
  Namespace: paths("status.phase", "name"),
  Secret: paths("type"),
  Service: paths("spec.clusterIP", "spec.type"),
  "Job.batch": { "status.successful": at("status.succeeded", "0") },
  "CertificateSigningRequest.certificates.k8s.io": paths("spec.signerName"),
  "ResourceSlice.resource.k8s.io": paths("spec.driver", "spec.nodeName", "spec.pool.name"),
  "ClusterTrustBundle.certificates.k8s.io": paths("spec.signerName"),
  "PodCertificateRequest.certificates.k8s.io": paths("spec.signerName", "spec.podName", "spec.nodeName"),
};

const metadataFields: Fields = { "metadata.name": at("metadata.name"), "metadata.namespace": at("metadata.namespace") };

/** The kind being selected. Custom resources declare their own selectable fields. */
export type Selectable = GroupVersionKind & Pick<Kind, "custom">;

function readerOf(kind: Selectable, field: string): Read | undefined {
  const custom = kind.custom?.selectable.get(field);
  if (custom !== undefined) return custom;
  const own = fieldsOfKind[nameInTable(kind)];
  if (own !== undefined && Object.hasOwn(own, field)) return own[field];
  return Object.hasOwn(metadataFields, field) ? metadataFields[field] : undefined;
}

function nameInTable({ group, kind }: Pick<GroupVersionKind, "group" | "kind">): string {
  return group === "" ? kind : `${kind}.${group}`;
}

/** Fields whose selector name differs from their path in the object. */
const storedAs: Readonly<Record<string, string>> = { "status.successful": "status.succeeded" };

/** By kind: the paths that its fields are read from. None is longer than two steps. */
const pathsOfKind: ReadonlyMap<string, readonly (readonly string[])[]> = new Map(
  Object.entries(fieldsOfKind).map(([kind, fields]) => [
    kind,
    Object.keys(fields).map((field) => (storedAs[field] ?? field).split(".")),
  ]),
);

/** A small copy of a built-in object with only its type and the fields that selectors read. */
export function outlineOf(object: KubeObject): KubeObject {
  const { kind, apiVersion } = object;
  const { name, namespace, labels } = object.metadata;
  const outline: Record<string, unknown> = { kind, apiVersion, metadata: { name, namespace, labels } };
  const group = parseApiVersion(plainText(apiVersion))?.group ?? "";
  for (const [first = "", second] of pathsOfKind.get(nameInTable({ group, kind: plainText(kind) })) ?? []) {
    const value = object[first];
    if (second === undefined) outline[first] = value;
    else if (isJsonObject(value) && value[second] !== undefined)
      ((outline[first] ??= {}) as Record<string, unknown>)[second] = value[second];
  }
  return outline as KubeObject;
}

/** Parses a field selector and checks that the kind offers every field. */
export function parseFieldSelector(text: string, kind: Selectable): ParsedFieldSelector {
  const parsed = parseFieldTerms(text);
  if (!parsed.ok) return parsed;
  const unknown = parsed.selector.find(({ field }) => readerOf(kind, field) === undefined);
  return unknown === undefined ? parsed : { ok: false, message: unsupported(kind, unknown.field) };
}

/** Parses a field selector of a kind that is not known yet. */
export function parseFieldTerms(text: string): ParsedFieldSelector {
  const selector: FieldRequirement[] = [];
  for (const term of splitTerms(text)) {
    const match = /^((?:[^=!\\]|\\.)*?)(==|!=|=)(.*)$/s.exec(term);
    if (match === null) return { ok: false, message: `invalid selector: '${text}'; can't understand '${term}'` };
    const [, field, operator, value] = match as unknown as [string, string, string, string];
    selector.push({ field, equal: operator !== "!=", value: value.replace(/\\([\\,=])/g, "$1") });
  }
  return { ok: true, selector };
}

function unsupported(kind: Selectable, field: string): string {
  const core = `field label not supported: ${field}`;
  const generic = kind.custom === undefined && fieldsOfKind[nameInTable(kind)] === undefined;
  return generic
    ? `${JSON.stringify(field)} is not a known field selector: only "metadata.name", "metadata.namespace"`
    : core;
}

/** Terms between commas; a backslash keeps a comma inside a value. */
function splitTerms(text: string): string[] {
  return (text.match(/(?:[^,\\]|\\.)+/gs) ?? []).filter((term) => term !== "");
}

/** True when the object satisfies every requirement. */
export function fieldSelectorMatches(selector: FieldSelector, kind: Selectable, object: KubeObject): boolean {
  return selector.every(({ field, equal, value }) => {
    const read = readerOf(kind, field);
    return read !== undefined && (read(object) === value) === equal;
  });
}

/** The value that the selector requires a field to equal, if it does: `metadata.name=x` makes a list a get. */
export function requiredValue(selector: FieldSelector, field: string): string | undefined {
  return selector.find((requirement) => requirement.field === field && requirement.equal)?.value;
}
