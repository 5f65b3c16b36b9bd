// Server-side apply: merges a configuration into the object and makes its field manager the owner of the specified
// fields. Changing fields of other managers is a conflict unless forced. Follows upstream's structured-merge-diff.
import { strictText } from "@keelson/base";
import type { FieldValidation } from "../decode/decode-body.ts";
import { parseYaml } from "../decode/yaml-parser.ts";
import type { Kind } from "../kinds/kind.ts";
import { isJsonObject } from "../object/json.ts";
import { formatApiVersion, type KubeObject } from "../object/kube-object.ts";
import { applyConflict, badRequest, type FailureStatus, type StatusCause } from "../status/status.ts";
import { plainText } from "../values/plain-text.ts";
import { compareFields, configuredFields } from "./compare.ts";
import { positionOfObject, repeatedIn } from "./elements.ts";
import {
  differenceFields,
  emptyFieldSet,
  fieldSet,
  type FieldSet,
  intersectFields,
  isEmptyFieldSet,
  ownedLeaf,
  pathsOfFields,
  unionFields,
} from "./field-set.ts";
import { lastAppliedFields, withLastApplied } from "./last-applied.ts";
import { removeOwnership, type Manager, ownable, readManagers, sameManager, writeManagers } from "./managers.ts";
import { mergeConfigured, pruneUnowned } from "./merge.ts";
import { sparse } from "./sparse.ts";
import { stripped, trackManagedFields, withManagers, type Writer } from "./track.ts";

export type ApplyRequest = Writer & {
  /** Takes over fields of other managers. */
  readonly force: boolean;
  readonly fieldValidation: FieldValidation;
};

export type Applied =
  /** The caller must conform and default `value`, as after any patch. It includes managedFields. */
  | { readonly ok: true; readonly value: KubeObject; readonly warnings: readonly string[] }
  | { readonly ok: false; readonly status: FailureStatus };

/** Applies the configuration in `bytes` (YAML or JSON) to `live`, which is undefined when the object does not exist. */
export function applyConfiguration(
  kind: Kind,
  live: KubeObject | undefined,
  bytes: Uint8Array,
  request: ApplyRequest,
): Applied {
  const read = readConfiguration(kind, bytes, request.fieldValidation);
  if (!read.ok) return read;
  const { configuration, warnings } = read;
  const position = positionOfObject(kind);
  const self = {
    name: request.manager,
    operation: "Apply" as const,
    apiVersion: formatApiVersion(kind),
    subresource: request.subresource,
  };
  const said = ownable(configuredFields(configuration, position), request.subresource, kind);
  const managers = live === undefined ? [] : managersOf(kind, live, request.now);
  const others = managers.filter((manager) => !sameManager(manager, self));
  // Earlier releases stored an entry for each version at which a manager applied.
  const own = managers.filter((manager) => sameManager(manager, self));
  const previous = own.reduce((fields, manager) => unionFields(fields, manager.fields), emptyFieldSet);
  const current: KubeObject = stripped(live ?? { apiVersion: formatApiVersion(kind), kind: kind.kind, metadata: {} });
  const owned = others.reduce((fields, manager) => unionFields(fields, manager.fields), unionFields(said, identity));
  const merged = mergeConfigured(current, configuration, position);
  const next = pruneUnowned(merged, previous, owned, position) as KubeObject;
  // Fields that this subresource ignores cannot conflict.
  const compared = compareFields(current, next, position);
  const touched = ownable(compared.touched, request.subresource, kind);
  const removed = ownable(compared.removed, request.subresource, kind);
  const conflicts = conflictsWith(others, touched);
  const refused = request.force ? [] : withoutOwn(conflicts, kind, live, request.manager);
  if (refused.length > 0) return { ok: false, status: conflictStatus(refused) };
  // A no-op apply does not update the timestamp.
  const isWrite = live === undefined || !isEmptyFieldSet(touched) || !isEmptyFieldSet(removed);
  const time = isWrite ? request.now : own[0]?.time;
  const left = removeOwnership(removeOwnership(others, removed), conflictFields(conflicts));
  const value = withManagers(next, writeManagers([...left, { ...self, time, fields: said }]));
  const isKubectl = request.manager === "kubectl" && request.subresource === "";
  return { ok: true, value: isKubectl ? withLastApplied(value, configuration) : value, warnings };
}

/** If the object has no entries, all its fields get one owner, so that the first apply cannot overwrite them unnoticed. */
function managersOf(kind: Kind, live: KubeObject, now: string): Manager[] {
  const managers = readManagers(live.metadata.managedFields);
  if (managers.length > 0) return managers;
  const writer = { manager: "before-first-apply", subresource: "", now };
  return readManagers(trackManagedFields(kind, stripped(live), undefined, writer).metadata.managedFields);
}

/** Always part of the configuration, so that metadata is never pruned as a whole. */
const identity = fieldSet(false, [["f:metadata", fieldSet(false, [["f:name", ownedLeaf]])]]);

type Configuration =
  | { readonly ok: true; readonly configuration: Record<string, unknown>; readonly warnings: readonly string[] }
  | { readonly ok: false; readonly status: FailureStatus };

function readConfiguration(kind: Kind, bytes: Uint8Array, validation: FieldValidation): Configuration {
  const text = strictText(bytes);
  const parsed = text === undefined ? ({ ok: false, message: "invalid UTF-8" } as const) : parseYaml(text);
  if (!parsed.ok) return refuse(`error decoding YAML: ${parsed.message}`);
  const { value } = parsed;
  if (!isJsonObject(value)) return refuse("error decoding YAML: an object is expected");
  const wanted = formatApiVersion(kind);
  if (value["apiVersion"] !== wanted)
    return refuse(
      `Incorrect version specified in apply patch. Specified patch version: ${plainText(value["apiVersion"])}, expected: ${wanted}`,
    );
  if (value["kind"] !== kind.kind)
    return refuse(
      `${plainText(value["kind"])} in version ${JSON.stringify(kind.version)} cannot be handled as a ${kind.kind}`,
    );
  const untyped = (why: string) =>
    refuse(`failed to create typed patch object (${whatIsApplied(kind, value)}): ${why}`);
  const shaped = sparse(kind, value);
  if (!shaped.ok) return untyped(shaped.message);
  // An unknown field cannot be owned, so it is rejected regardless of fieldValidation.
  const [undeclared, ...more] = shaped.unknown.map((path) => `.${path}: field not declared in schema`);
  if (undeclared !== undefined)
    return untyped(more.length === 0 ? undeclared : ["errors:", undeclared, ...more].join("\n  "));
  const repeated = repeatedIn(shaped.value, positionOfObject(kind));
  if (repeated !== undefined) return untyped(repeated);
  const problems = parsed.duplicates;
  if (problems.length > 0 && validation === "Strict") return refuse(`strict decoding error: ${problems.join(", ")}`);
  const { metadata } = shaped.value as { readonly metadata?: { readonly managedFields?: readonly unknown[] } };
  if ((metadata?.managedFields ?? []).length > 0) return refuse("metadata.managedFields must be nil");
  return {
    ok: true,
    configuration: { metadata: {}, ...shaped.value },
    warnings: [...(validation === "Warn" ? problems : []), ...(shaped.dropped ?? [])],
  };
}

/** As upstream names it: `NAMESPACE/NAME; GROUP/VERSION, Kind=KIND`. */
function whatIsApplied({ group, version, kind }: Kind, { metadata }: Record<string, unknown>): string {
  const { namespace, name } = isJsonObject(metadata) ? metadata : {};
  return `${plainText(namespace)}/${plainText(name)}; ${group}/${version}, Kind=${kind}`;
}

function refuse(message: string): { readonly ok: false; readonly status: FailureStatus } {
  return { ok: false, status: badRequest(message) };
}

type Conflict = { readonly manager: Manager; readonly fields: FieldSet };

function conflictsWith(others: readonly Manager[], touched: FieldSet): Conflict[] {
  return others
    .map((manager) => ({ manager, fields: intersectFields(manager.fields, touched) }))
    .filter(({ fields }) => !isEmptyFieldSet(fields))
    .sort((a, b) => Number(a.manager.name > b.manager.name) - Number(a.manager.name < b.manager.name));
}

/** When kubectl switches to server-side apply, fields from its own client-side apply do not conflict. */
function withoutOwn(
  conflicts: readonly Conflict[],
  kind: Kind,
  live: KubeObject | undefined,
  author: string,
): readonly Conflict[] {
  if (conflicts.length === 0 || author !== "kubectl") return conflicts;
  const own = lastAppliedFields(kind, live);
  return conflicts
    .map(({ manager, fields }) => ({ manager, fields: differenceFields(fields, own) }))
    .filter(({ fields }) => !isEmptyFieldSet(fields));
}

function conflictFields(conflicts: readonly Conflict[]): FieldSet {
  return conflicts.reduce((fields, conflict) => unionFields(fields, conflict.fields), emptyFieldSet);
}

function conflictStatus(conflicts: readonly Conflict[]): FailureStatus {
  const causes: StatusCause[] = conflicts.flatMap(({ manager, fields }) =>
    pathsOfFields(fields).map((field) => ({
      reason: "FieldManagerConflict",
      message: `conflict with ${describe(manager)}`,
      field,
    })),
  );
  if (causes.length === 1)
    return applyConflict(
      `Apply failed with 1 conflict: ${causes[0]?.message ?? ""}: ${causes[0]?.field ?? ""}`,
      causes,
    );
  const lines = conflicts.flatMap(({ manager, fields }) => [
    `conflicts with ${describe(manager)}:`,
    ...pathsOfFields(fields).map((path) => `- ${path}`),
  ]);
  return applyConflict(`Apply failed with ${causes.length} conflicts: ${lines.join("\n")}`, causes);
}

function describe({ name, operation, apiVersion, subresource }: Manager): string {
  const who = JSON.stringify(name) + (subresource === "" ? "" : ` with subresource ${JSON.stringify(subresource)}`);
  return operation === "Apply" ? who : `${who} using ${apiVersion}`;
}
