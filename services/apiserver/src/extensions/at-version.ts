// Converts a stored object to the version that a request uses.
import { convertTo, formatApiVersion, type Kind, type KubeObject } from "@keelson/api";
import { convertedTo } from "./conversions.ts";

/** The object at the version of `kind`; stored objects carry the version they were written at. */
export function atVersion(object: KubeObject, kind: Kind): KubeObject {
  if (kind.custom !== undefined) return kind.custom.read(convertedTo(object, formatApiVersion(kind)));
  return object.apiVersion === formatApiVersion(kind) ? object : convertTo(object, kind);
}
