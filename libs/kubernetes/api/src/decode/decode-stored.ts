// Decodes stored values. Keelson writes JSON. Upstream's API server writes protobuf for built-in kinds, and JSON for
// custom resources and their registrations.
import { startsWithBytes, text } from "@keelson/base";
import { definitionFromV1beta1, oldDefinitionVersion } from "../convert/crd-v1beta1.ts";
import { builtinKinds } from "../kinds/builtin-kinds.ts";
import type { Kind } from "../kinds/kind.ts";
import { parseExactJson } from "../object/int64.ts";
import { isJsonObject, type JsonObject } from "../object/json.ts";
import { type GroupVersionKind, parseApiVersion } from "../object/kube-object.ts";
import { decodeProtobuf, openProtobuf, protobufMagic } from "../protobuf/decode-protobuf.ts";
import { strategyOf } from "../strategies/strategies.ts";
import { conform } from "./conform.ts";
import { repairSchemas } from "./repair-schemas.ts";

export type Stored =
  | { readonly ok: true; readonly object: JsonObject }
  /** `isForeign` means that the value is a Kubernetes object of an unknown kind or encoding. */
  | { readonly ok: false; readonly isForeign: boolean; readonly message: string };

const magic = Uint8Array.from(protobufMagic);

export function decodeStored(value: Uint8Array): Stored {
  if (startsWithBytes(value, magic)) return decodeStoredProtobuf(value);
  try {
    const parsed: unknown = parseExactJson(text(value));
    if (isJsonObject(parsed)) {
      const object = parsed as JsonObject;
      if (object["kind"] !== "CustomResourceDefinition") return { ok: true, object };
      if (object["apiVersion"] === oldDefinitionVersion) return { ok: true, object: definitionFromV1beta1(object) };
      return { ok: true, object: object["apiVersion"] === "apiextensions.k8s.io/v1" ? repairSchemas(object) : object };
    }
  } catch {
    // reported below
  }
  return { ok: false, isForeign: false, message: "not a JSON object" };
}

function decodeStoredProtobuf(value: Uint8Array): Stored {
  const foreign = (message: string): Stored => ({ ok: false, isForeign: true, message });
  const envelope = openProtobuf(value);
  if (!envelope.ok) return foreign(envelope.message);
  const { apiVersion, kind: name, raw } = envelope.value;
  const kind = kindOf({ ...(parseApiVersion(apiVersion) ?? { group: "", version: "" }), kind: name });
  if (kind?.definition === undefined) return foreign(`unknown kind ${name} of ${apiVersion}`);
  const decoded = decodeProtobuf(kind.definition, raw);
  if (!decoded.ok) return foreign(decoded.message);
  const conformed = conform(decoded.value, kind.definition);
  if (!conformed.ok) return foreign(conformed.message);
  const { metadata } = conformed.value;
  const object = { ...conformed.value, metadata: isJsonObject(metadata) ? metadata : {}, apiVersion, kind: name };
  // Upstream does not store some defaults, and applies them on every read.
  return { ok: true, object: withPhase(strategyOf(kind).defaults(object) as JsonObject) };
}

/** Upstream stores volumes and claims without a phase until a controller has processed them. */
function withPhase(object: JsonObject): JsonObject {
  if (object["kind"] !== "PersistentVolumeClaim" && object["kind"] !== "PersistentVolume") return object;
  return { ...object, status: { phase: "Pending", ...(object["status"] as JsonObject | undefined) } };
}

/** Field numbers are stable across versions of a kind, so an older version can be read as the current one. */
function kindOf({ group, version, kind }: GroupVersionKind): Kind | undefined {
  const same = builtinKinds.all.filter((one) => one.group === group && one.kind === kind);
  return same.find((one) => one.version === version) ?? same[0];
}
