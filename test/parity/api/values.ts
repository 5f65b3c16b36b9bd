// The values that are tried in a field: other valid ones and plausible mistakes, chosen by the field's type and by the
// form of the value that the base object has there. Which of them are valid is for upstream to say.
import { findDefinition, type JsonValue, type ValueType } from "@keelson/api";

const addresses = ["192.0.2.77", "2001:db8::7", "2001:DB8::7", "192.0.2", "192.0.02.1", "::ffff:192.0.2.1"];
const specialAddresses = ["127.0.0.1", "0.0.0.0", "224.0.0.1", "192.0.2.0/24", "example.com"];
const cidrs = ["10.9.0.0/24", "2001:db8::/64", "10.9.0.1/24", "10.09.0.0/24", "10.9.0.0/33", "10.9.0.0"];
const urls = ["http://127.0.0.1:1", "https://", "https://u:p@127.0.0.1:1", "https://127.0.0.1:1?a=b#c", "127.0.0.1:1"];
const paths = ["/other", "other", "../other", "/a/../b", "..other", "/a:b"];
const names = ["Not Valid!", "Other", "a.b", "a".repeat(64), "a".repeat(254)];

const valuesOfDefinition: Readonly<Record<string, readonly JsonValue[]>> = {
  Quantity: ["2", "0", "-1", "1500m", "0.0001", "1GB"],
  IntOrString: [2, 0, -1, 65_536, "other", "20%", "101%", "8080"],
  Time: ["2020-02-02T02:02:02+02:00", "2020-02-02"],
  MicroTime: ["2020-02-02T02:02:02.000002Z", "2020-02-02T02:02:02Z"],
  RawExtension: [{ other: 1 }, [1], "text"],
};

/** The values to try. The first is the one most likely to be valid. `current` is undefined for an absent field. */
export function valuesToTry(
  type: ValueType,
  field: { readonly name: string; readonly current: JsonValue | undefined; readonly enum: readonly string[] },
): readonly JsonValue[] {
  const { name, current } = field;
  if (type.of === "definition") return valuesOfDefinition[type.name.split(".").at(-1) ?? ""] ?? [];
  if (type.of !== "scalar") return [];
  switch (type.scalar) {
    case "boolean":
      return [true, false];
    case "string":
      if (field.enum.length > 0) return [...field.enum, (field.enum.at(-1) ?? "").toLowerCase(), ""];
      return typeof current === "string" ? [...stringsLike(current, name), ""] : ["other", "Not Valid!", ""];
    case "bytes":
      return ["b3RoZXI=", "not base64", ""];
    case "object":
      return [];
    default:
      return typeof current === "number" ? [current + 1, 0, -1, 101, 65_536, 2_147_483_647] : [1, 0, -1];
  }
}

function stringsLike(current: string, name: string): readonly string[] {
  if (/^[\d.]+\/\d+$/.test(current)) return cidrs;
  if (/^\d+(\.\d+){3}$/.test(current)) return [...addresses, ...specialAddresses];
  if (current.startsWith("https://")) return ["https://127.0.0.1:2/other", ...urls];
  if (current.startsWith("/") || /^(sub)?path|directory/i.test(name)) return paths;
  if (current.includes("/")) return ["example.com/other", "other", "kubernetes.io/other", "a/b/c", ...names];
  if (/^[A-Z]/.test(current)) return ["Other", current.toLowerCase(), "Not Valid!", "a".repeat(1025)];
  return ["other", ...names];
}

/** Malformed times and bytes exist only in JSON and YAML. */
export function isTextOnly(value: JsonValue): boolean {
  return value === "2020-02-02" || value === "2020-02-02T02:02:02Z" || value === "not base64";
}

/** A value of the wrong JSON type. */
export function wrongType(type: ValueType): JsonValue {
  if (type.of === "scalar") return type.scalar === "string" ? 1 : "1";
  return type.of === "list" ? {} : [];
}

/** Whether values of the type are objects with fields of their own. */
export function hasFields(type: ValueType): boolean {
  return type.of === "definition" && findDefinition(type.name)?.fields !== undefined;
}

export const keysToTry: readonly string[] = ["other", "example.com/other", "Not Valid!", ""];
