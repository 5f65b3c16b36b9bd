// Decodes request bodies (JSON, YAML or protobuf): checks the kind against the path, conforms the object to its schema,
// and applies the requested field validation. The caller limits the body size.
import { documentText, strictText, toHex } from "@keelson/base";
import type { CustomKind } from "../kinds/custom-kind.ts";
import { emptyObject, isJsonObject, type JsonObject } from "../object/json.ts";
import { formatApiVersion, type GroupVersionKind, type KubeObject, parseApiVersion } from "../object/kube-object.ts";
import { decodeProtobuf, openProtobuf } from "../protobuf/decode-protobuf.ts";
import { definitionOfKind } from "../schema/schema.ts";
import { badRequest, type FailureStatus, unsupportedMediaType } from "../status/status.ts";
import { conform } from "./conform.ts";
import { type ParsedJson, parseJson } from "./json-parser.ts";
import { parseYaml } from "./yaml-parser.ts";

export type FieldValidation = "Ignore" | "Warn" | "Strict";

/** The kind that the path expects. A custom resource has no definition and brings its own `conform`. */
export type ExpectedKind = GroupVersionKind & {
  readonly definition: string | undefined;
  readonly custom?: CustomKind | undefined;
};

export type DecodeOptions = {
  readonly expected: ExpectedKind;
  readonly fieldValidation: FieldValidation;
  /** Takes the kind at any group version (DeleteOptions comes in many). */
  readonly anyVersion?: boolean | undefined;
};

export type Decoded =
  | {
      readonly ok: true;
      readonly object: KubeObject;
      /** Texts for `Warning: 299` headers. */ readonly warnings: readonly string[];
    }
  /** `mismatch` says why the fields do not fit the kind, if that is the reason. */
  | { readonly ok: false; readonly status: FailureStatus; readonly mismatch?: string };

/** Media types a body may have. */
const bodyMediaTypes: readonly string[] = [
  "application/json",
  "application/yaml",
  "application/vnd.kubernetes.protobuf",
];

/** Decodes a body of the given media type (lower case, without parameters; empty counts as JSON). */
export function decodeBody(bytes: Uint8Array, mediaType: string, options: DecodeOptions): Decoded {
  switch (mediaType) {
    case "":
    case "*/*":
    case "application/json":
      return decodeText(bytes, parseJson, options);
    case "application/yaml":
    case "application/x-yaml":
    case "text/yaml":
      return decodeText(bytes, parseYaml, options);
    case "application/vnd.kubernetes.protobuf":
      return decodeProtobufBody(bytes, options);
    default:
      return { ok: false, status: unsupportedMediaType(bodyMediaTypes) };
  }
}

function decodeText(bytes: Uint8Array, parse: (text: string) => ParsedJson, options: DecodeOptions): Decoded {
  const text = documentText(bytes);
  const parsed: ParsedJson = text === undefined ? { ok: false, message: "invalid UTF-8" } : parse(text);
  if (!parsed.ok) return unrecognized(bytes, options, `couldn't get version/kind; json parse error: ${parsed.message}`);
  if (!isJsonObject(parsed.value))
    return unrecognized(
      bytes,
      options,
      "couldn't get version/kind; json parse error: json: cannot unmarshal into Go value of type struct",
    );
  // Duplicates in YAML are reported first, by line. Duplicates in JSON are reported by path, in document order.
  const lines = parsed.duplicates.filter((duplicate) => duplicate.startsWith("line "));
  const paths = parsed.duplicates.filter((duplicate) => !duplicate.startsWith("line "));
  return shape(parsed.value, lines, { ...options, duplicates: paths });
}

function decodeProtobufBody(bytes: Uint8Array, options: DecodeOptions): Decoded {
  const envelope = openProtobuf(bytes);
  if (!envelope.ok) return unrecognized(bytes, options, envelope.message);
  const { apiVersion, kind, raw } = envelope.value;
  const refused = wrongKind(apiVersion, kind, options);
  if (refused !== undefined) return refused;
  if (options.expected.definition === undefined)
    return { ok: false, status: unsupportedMediaType(["application/json", "application/yaml"]) };
  const decoded = decodeProtobuf(options.expected.definition, raw);
  if (!decoded.ok) return cannotHandle(options.expected.kind, options, decoded.message);
  return shape({ ...decoded.value, apiVersion, kind }, [], options);
}

type ShapeOptions = DecodeOptions & {
  /** Paths of duplicate fields. */ readonly duplicates?: readonly string[];
};

/** Conforms a parsed value to the expected kind. `found` lists problems found earlier. Also used for patch results. */
export function shape(value: unknown, found: readonly string[], options: ShapeOptions): Decoded {
  const input = isJsonObject(value) ? value : emptyObject();
  const refused = wrongKind(text(input["apiVersion"]), text(input["kind"]), options);
  if (refused !== undefined) return refused;
  const { expected } = options;
  const { duplicates = [] } = options;
  const conformed =
    expected.definition === undefined
      ? shapeCustom(input as JsonObject, expected, duplicates)
      : conform(input, expected.definition, { duplicates });
  if (!conformed.ok) return cannotHandle(expected.kind, options, conformed.message);
  const problems = [...found, ...conformed.problems];
  if (problems.length > 0 && options.fieldValidation === "Strict")
    return cannotHandle(expected.kind, options, `strict decoding error: ${problems.join(", ")}`);
  const object = conformed.value;
  if (!isJsonObject(object["metadata"])) object["metadata"] = emptyObject();
  object["apiVersion"] = formatApiVersion(expected);
  object["kind"] = expected.kind;
  const warnings = [...(options.fieldValidation === "Warn" ? problems : []), ...(conformed.dropped ?? [])];
  return { ok: true, object: object as KubeObject, warnings };
}

/** For custom resources, metadata is conformed to ObjectMeta and the rest to the CRD's schema. */
function shapeCustom(
  input: JsonObject,
  { custom }: ExpectedKind,
  duplicates: readonly string[],
): ReturnType<typeof conform> {
  const metadata = conform(input["metadata"], "meta.v1.ObjectMeta");
  if (!metadata.ok) return metadata;
  const value = emptyObject();
  for (const [field, inner] of Object.entries(input)) value[field] = inner;
  value["metadata"] = metadata.value;
  const conformed = custom?.conform(value as JsonObject) ?? { value, unknown: [] };
  const unknown = [...metadata.unknown.map((path) => `metadata.${path}`), ...conformed.unknown];
  const problems = [
    ...duplicates.map((path) => `duplicate field ${JSON.stringify(path)}`),
    ...unknown.map((path) => `unknown field ${JSON.stringify(path)}`),
  ];
  return { ok: true, value: conformed.value, unknown, problems };
}

function wrongKind(apiVersion: string, kind: string, options: DecodeOptions): Decoded | undefined {
  const { expected } = options;
  if (kind !== "" && kind !== expected.kind)
    return cannotHandle(kind, options, unconvertible(apiVersion, kind, expected));
  if (apiVersion === "" || options.anyVersion === true) return undefined;
  const wanted = formatApiVersion(expected);
  const given = parseApiVersion(apiVersion);
  if (given !== undefined && formatApiVersion(given) === wanted) return undefined;
  return {
    ok: false,
    status: badRequest(
      `the API version in the data (${apiVersion}) does not match the expected API version (${wanted})`,
    ),
  };
}

/** Upstream's error for a body of the wrong kind. */
function unconvertible(apiVersion: string, kind: string, expected: ExpectedKind): string {
  const given = parseApiVersion(apiVersion);
  if (given === undefined || definitionOfKind({ ...given, kind }) === undefined)
    return `no kind ${JSON.stringify(kind)} is registered for version ${JSON.stringify(apiVersion)} in scheme "pkg/api/legacyscheme/scheme.go:30"`;
  const internal = expected.group === "" ? "core" : (expected.group.split(".")[0] as string);
  return `converting (${given.version}.${kind}) to (${internal}.${expected.kind}): unknown conversion`;
}

function cannotHandle(kind: string, { expected }: DecodeOptions, why: string): Decoded {
  return {
    ok: false,
    mismatch: why,
    status: badRequest(
      `${kind} in version ${JSON.stringify(expected.version)} cannot be handled as a ${expected.kind}: ${why}`,
    ),
  };
}

function unrecognized(bytes: Uint8Array, { expected }: DecodeOptions, why: string): Decoded {
  return {
    ok: false,
    status: badRequest(
      `the object provided is unrecognized (must be of type ${expected.kind}): ${why} (${summary(bytes)})`,
    ),
  };
}

const summaryBytesMax = 30;

function summary(bytes: Uint8Array): string {
  if (bytes.length === 0) return "<empty>";
  const head = bytes.subarray(0, summaryBytesMax);
  const shown = bytes[0] === 0x7b ? (strictText(head) ?? toHex(head)) : toHex(head);
  return bytes.length > summaryBytesMax ? `${shown} ...` : shown;
}

function text(value: unknown): string {
  return typeof value === "string" ? value : "";
}
