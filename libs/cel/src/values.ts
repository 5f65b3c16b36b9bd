// Converts between JSON and CEL values. Whole numbers are ints unless the type says otherwise, and objects are maps
// without inherited keys.
import { Duration, UnsignedInt } from "./engine.ts";
import { decodeBase64, encodeBase64 } from "@keelson/base";
import { formatDuration, isJsonObject, isPlainObject, parseDuration } from "@keelson/api";
import { type CelType, fieldsOf } from "./cel-type.ts";
import { escapeFieldName } from "./schema-type.ts";

const dyn: CelType = { kind: "dyn" };

/** The value of `json` where an expression expects `type`. What does not fit the type stays as it is. */
export function celValueOf(json: unknown, type: CelType = dyn): unknown {
  if (json === null || json === undefined) return null;
  if (typeof json === "number") return numberOf(json, type);
  if (typeof json === "string") return textOf(json, type);
  if (Array.isArray(json)) {
    const of = type.kind === "list" ? type.of : dyn;
    return json.map((item) => celValueOf(item, of));
  }
  // Values of the CEL libraries have classes of their own and pass as they are.
  if (!isJsonObject(json) || !isPlainObject(json)) return json;
  const values = new Map<string, unknown>();
  if (type.kind === "object") {
    const fields = fieldsOf(type);
    for (const [name, value] of Object.entries(json)) {
      const escaped = escapeFieldName(name);
      const field = escaped === undefined || !Object.hasOwn(fields, escaped) ? undefined : fields[escaped];
      if (escaped !== undefined && value !== undefined) values.set(escaped, celValueOf(value, field));
    }
    return values;
  }
  const of = type.kind === "map" ? type.of : dyn;
  for (const [name, value] of Object.entries(json)) if (value !== undefined) values.set(name, celValueOf(value, of));
  return values;
}

function numberOf(json: number, type: CelType): unknown {
  if (type.kind === "double") return json;
  return Number.isSafeInteger(json) ? BigInt(json) : json;
}

function textOf(json: string, type: CelType): unknown {
  switch (type.kind) {
    case "bytes": {
      const decoded = decodeBase64(json);
      return decoded.ok ? decoded.bytes : json;
    }
    case "timestamp": {
      const time = new Date(json);
      return Number.isNaN(time.getTime()) ? json : time;
    }
    case "duration": {
      const milliseconds = parseDuration(json);
      return milliseconds === undefined ? json : Duration.fromMilliseconds(milliseconds);
    }
    default:
      return json;
  }
}

/** The JSON of a value that an expression returned. */
export function jsonOfCelValue(value: unknown): unknown {
  if (typeof value === "bigint") return Number(value);
  if (value instanceof UnsignedInt) return Number(value.valueOf());
  if (value instanceof Date) return value.toISOString().replace(/\.000Z$/, "Z");
  if (value instanceof Duration) return formatDuration(value.valueOf());
  if (value instanceof Uint8Array) return encodeBase64(value);
  if (Array.isArray(value)) return value.map(jsonOfCelValue);
  const entries = value instanceof Map ? [...value] : isJsonObject(value) ? Object.entries(value) : undefined;
  if (entries === undefined) return value;
  return Object.fromEntries(entries.map(([name, inner]) => [String(name), jsonOfCelValue(inner)]));
}
