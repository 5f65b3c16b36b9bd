// What lies in the store to objects. This API server writes JSON; Kubernetes' own writes protobuf for built-in kinds, and
// JSON for custom resources and what is registered beside them.
import { startsWithBytes, text } from "@keelson/base";
import { builtinKinds } from "../kinds/builtin-kinds.ts";
import type { Kind } from "../kinds/kind.ts";
import { definitionFromV1beta1, oldDefinitionVersion } from "../convert/old-definitions.ts";
import { isJsonObject, type JsonObject } from "../object/json.ts";
import { parseApiVersion, type GroupVersionKind } from "../object/kube-object.ts";
import { decodeProtobuf, openProtobuf, protobufMagic } from "../protobuf/decode-protobuf.ts";
import { pageOf } from "../pages/pages.ts";
import { conform } from "./conform.ts";

export type Stored =
  | { readonly ok: true; readonly object: JsonObject }
  /** `isForeign`: it is an object of Kubernetes, of a kind or in a form that is not known here. */
  | { readonly ok: false; readonly isForeign: boolean; readonly message: string };

const magic = Uint8Array.from(protobufMagic);

export function decodeStored(value: Uint8Array): Stored {
  if (startsWithBytes(value, magic)) return decodeStoredProtobuf(value);
  try {
    const parsed: unknown = JSON.parse(text(value));
    if (isJsonObject(parsed)) {
      const object = parsed as JsonObject;
      const isOld = object["apiVersion"] === oldDefinitionVersion && object["kind"] === "CustomResourceDefinition";
      return { ok: true, object: isOld ? definitionFromV1beta1(object) : object };
    }
  } catch {
    // said below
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
  // Some defaults are never stored there: they are added whenever an object is read.
  return { ok: true, object: withPhase(pageOf(kind).defaults(object) as JsonObject) };
}

/** Volumes and claims that no controller has looked at yet are stored without the phase that they are in. */
function withPhase(object: JsonObject): JsonObject {
  if (object["kind"] !== "PersistentVolumeClaim" && object["kind"] !== "PersistentVolume") return object;
  return { ...object, status: { phase: "Pending", ...(object["status"] as JsonObject | undefined) } };
}

/** Fields keep their numbers from one version of a kind to the next, so that an older one is read as today's. */
function kindOf({ group, version, kind }: GroupVersionKind): Kind | undefined {
  const same = builtinKinds.all.filter((one) => one.group === group && one.kind === kind);
  return same.find((one) => one.version === version) ?? same[0];
}
