// `POST erasures`: overwrites the earlier versions of a Secret or a ConfigMap, and lists the other places that hold their
// values.
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
  lastAppliedAnnotation,
  modifiedConflict,
  notFound,
  objectAt,
  textAt,
} from "@keelson/api";
import { AppError, encodeBase64, utf8 } from "@keelson/base";
import {
  type Copies,
  displayName,
  findCopies,
  forgottenAnnotation,
  holdsData,
  keyOfRef,
  lastVersion,
  type ObjectRef,
} from "@keelson/history";
import { causeOf } from "../request/request-context.ts";
import { badParameter, type HistoryRequest } from "./history-request.ts";
import { historyClientOf } from "./past-store.ts";

export async function erase(request: HistoryRequest): Promise<object> {
  const { store, context } = request;
  const reader = request.reader.withSecrets();
  const ref = await request.object();
  const last = await lastVersion(reader, ref);
  const found = await findCopies(reader, ref);
  // Only these kinds are still well-formed with nothing but a name, which is all that is left of an erased version.
  if (!holdsData(ref)) throw badParameter(notErasable(found));
  const exists = (await reader.get(ref)) !== undefined;
  const isCleaned = exists && (await cleanLastApplied(request, ref));
  const metadata = { name: ref.name, namespace: ref.namespace, annotations: { [forgottenAnnotation]: "true" } };
  const replacement = { kind: textAt(last, "kind"), apiVersion: "v1", metadata };
  await historyClientOf(store).erase(keyOfRef(ref), utf8(JSON.stringify(replacement)), causeOf(context));
  const copies = found.copies.flatMap((copy) => {
    const isOwn = isCleaned && keyOfRef(copy.ref) === keyOfRef(ref);
    const fields = copy.fields.filter((field) => !isOwn || !field.includes(lastAppliedAnnotation));
    return fields.length === 0 ? [] : { ...copy, fields };
  });
  return { object: displayName(ref), exists, copies, isComplete: found.isComplete };
}

function notErasable({ copies, isComplete }: Copies): string {
  const rule = "only the past of a Secret or a ConfigMap can be erased";
  if (copies.length === 0) return rule;
  const places = copies.map(
    ({ object, ref, fields, isCurrent }) =>
      `${isCurrent ? "" : "the history of "}${object} in ${ref.namespace} (${fields.join(", ")})`,
  );
  const more = isComplete ? "" : "; there may be more";
  return `${rule}, so revoke a leaked value. Earlier values of its environment variables are in: ${places.join("; ")}${more}`;
}

/**
 * Empties the values in kubectl's annotation that the object no longer has. Their keys stay, which is all that the next
 * `kubectl apply` needs. True if there were any.
 */
async function cleanLastApplied({ objects, context }: HistoryRequest, ref: ObjectRef): Promise<boolean> {
  let isCleaned = false;
  const options = {
    cause: { ...causeOf(context), why: "removes erased values from kubectl's annotation" },
    dryRun: false,
    progress: context.progress,
    missing: () => notFound(ref, ref.name),
    exhausted: () => modifiedConflict(ref, ref.name),
  };
  const result = await objects.modify(keyOfRef(ref), options, ({ object }) => {
    const { metadata } = object;
    const cleaned = withoutEarlierValues(metadata.annotations?.[lastAppliedAnnotation] ?? "", object);
    isCleaned = cleaned !== undefined;
    if (cleaned === undefined) return { kind: "keep" };
    const annotations = { ...metadata.annotations, [lastAppliedAnnotation]: cleaned };
    return { kind: "write", object: { ...object, metadata: { ...metadata, annotations } } };
  });
  if (result.ok || result.status.code === 404) return isCleaned;
  throw new AppError("history.exists", `${displayName(ref)} keeps being modified, and nothing was erased: try again`);
}

/** Undefined if the annotation has none. */
function withoutEarlierValues(annotation: string, object: KubeObject): string | undefined {
  const applied = parseObject(annotation);
  const current = (field: string, key: string): string => textAt(object as JsonObject, field, key);
  const isCurrent = (field: string, key: string, value: string): boolean =>
    field === "stringData" ? current("data", key) === encodeBase64(utf8(value)) : current(field, key) === value;
  const cleaned = ["data", "stringData", "binaryData"].flatMap((field) => {
    const entries = Object.entries(objectAt(applied, field)).map(([key, value]) => [key, textAt(value)] as const);
    const kept = entries.map(([key, value]) => [key, isCurrent(field, key, value) ? value : ""] as const);
    return kept.some(([, value], at) => value !== entries[at]?.[1]) ? [[field, Object.fromEntries(kept)] as const] : [];
  });
  return cleaned.length === 0 ? undefined : `${JSON.stringify({ ...applied, ...Object.fromEntries(cleaned) })}\n`;
}

function parseObject(json: string): JsonObject {
  try {
    const parsed: unknown = JSON.parse(json);
    return isJsonObject(parsed) ? parsed : {};
  } catch {
    return {}; // not kubectl's: it is listed as a copy if it holds a value
  }
}
