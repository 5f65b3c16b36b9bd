// OpenAPI v2 in the protobuf format (gnostic's openapi.v2) that kubectl uses to validate Lists and look up patch
// strategies. It is encoded from the JSON document, and covers only the constructs that Keelson emits.
//
// All messages are written in place. The document is encoded again after each change of a CRD, and with a buffer for each
// of its small messages, that would fragment the C heap, which then keeps its peak size.
import { objectAt, objectsAt, stringAt, stringsAt } from "../object/fields.ts";
import { isJsonObject, type JsonObject } from "../object/json.ts";
import { ProtoWriter } from "../protobuf/proto-writer.ts";

/** The response media type of {@link encodeOpenApiV2}. */
export const openApiV2ProtobufType = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf";

/** True when an Accept header asks for it, in either spelling. */
export function acceptsOpenApiV2Protobuf(accept: string): boolean {
  return (
    accept.includes("proto-openapi.spec.v2@v1.0+protobuf") || accept.includes("proto-openapi.spec.v2.v1.0+protobuf")
  );
}

/** Bytes of openapi.v2.Document. Vendor extensions are carried as YAML text, which JSON is. */
export function encodeOpenApiV2(document: Readonly<Record<string, unknown>>): Uint8Array {
  const out = new ProtoWriter();
  out.text(1, "2.0");
  nest(out, [2], () => {
    out.text(1, stringAt(objectAt(document, "info"), "title"));
    out.text(2, stringAt(objectAt(document, "info"), "version"));
  });
  nest(out, [8], () => writeNamed(out, objectAt(document, "paths"), { field: 2, write: writePathItem }));
  nest(out, [9], () => writeNamed(out, objectAt(document, "definitions"), { field: 1, write: writeSchema }));
  return out.finish();
}

/** Runs `write` inside nested messages. `fields` has their field numbers, the outermost first. */
function nest(out: ProtoWriter, fields: readonly number[], write: () => void): void {
  const opened = fields.map((field) => out.open(field));
  write();
  for (const start of opened.reverse()) out.close(start);
}

type Entries = { readonly field: number; readonly write: (out: ProtoWriter, value: JsonObject) => void };

/** Writes a list of `{1: name, 2: value}` under one field number. */
function writeNamed(out: ProtoWriter, values: JsonObject, { field, write }: Entries): void {
  for (const [name, value] of Object.entries(values)) {
    if (!isJsonObject(value)) continue;
    nest(out, [field], () => {
      out.text(1, name);
      nest(out, [2], () => write(out, value));
    });
  }
}

const methodFields: Readonly<Record<string, number>> = {
  get: 2,
  put: 3,
  post: 4,
  delete: 5,
  options: 6,
  head: 7,
  patch: 8,
};

function writePathItem(out: ProtoWriter, item: JsonObject): void {
  for (const [method, field] of Object.entries(methodFields)) {
    const operation = item[method];
    if (isJsonObject(operation)) nest(out, [field], () => writeOperation(out, operation));
  }
  for (const parameter of objectsAt(item, "parameters")) nest(out, [9], () => writeParameter(out, parameter));
}

function writeOperation(out: ProtoWriter, operation: JsonObject): void {
  for (const tag of stringsAt(operation, "tags")) out.text(1, tag);
  out.text(5, stringAt(operation, "operationId"));
  for (const type of stringsAt(operation, "produces")) out.text(6, type);
  for (const type of stringsAt(operation, "consumes")) out.text(7, type);
  for (const parameter of objectsAt(operation, "parameters")) nest(out, [8], () => writeParameter(out, parameter));
  nest(out, [9], () => writeNamed(out, objectAt(operation, "responses"), { field: 1, write: writeResponse }));
  for (const scheme of stringsAt(operation, "schemes")) out.text(10, scheme);
  writeExtensions(out, 13, operation);
}

/** ResponseValue, its variant Response. */
function writeResponse(out: ProtoWriter, response: JsonObject): void {
  nest(out, [1], () => {
    out.text(1, stringAt(response, "description"));
    const schema = response["schema"];
    if (isJsonObject(schema)) nest(out, [2, 1], () => writeSchema(out, schema));
  });
}

/** ParametersItem, its variant Parameter. */
function writeParameter(out: ProtoWriter, parameter: JsonObject): void {
  const place = stringAt(parameter, "in");
  if (place === "body")
    return nest(out, [1, 1], () => {
      out.text(2, stringAt(parameter, "name"));
      out.text(3, place);
      if (parameter["required"] === true) out.int(4, 1);
      nest(out, [5], () => writeSchema(out, objectAt(parameter, "schema")));
    });
  const query = place === "query";
  nest(out, [1, 2, query ? 3 : 4], () => {
    if (parameter["required"] === true) out.int(1, 1);
    out.text(2, place);
    out.text(4, stringAt(parameter, "name"));
    out.text(query ? 6 : 5, stringAt(parameter, "type"));
  });
}

function writeSchema(out: ProtoWriter, schema: JsonObject): void {
  const { additionalProperties, type, items, properties } = schema;
  if (typeof schema["$ref"] === "string") out.text(1, schema["$ref"]);
  if (typeof schema["format"] === "string") out.text(2, schema["format"]);
  if (typeof schema["description"] === "string") out.text(4, schema["description"]);
  for (const field of stringsAt(schema, "required")) out.text(19, field);
  if (isJsonObject(additionalProperties)) nest(out, [21, 1], () => writeSchema(out, additionalProperties));
  if (typeof type === "string") nest(out, [22], () => out.text(1, type));
  if (isJsonObject(items)) nest(out, [23, 1], () => writeSchema(out, items));
  if (isJsonObject(properties)) nest(out, [25], () => writeNamed(out, properties, { field: 1, write: writeSchema }));
  writeExtensions(out, 31, schema);
}

function writeExtensions(out: ProtoWriter, field: number, value: JsonObject): void {
  for (const [name, extension] of Object.entries(value)) {
    if (!name.startsWith("x-")) continue;
    nest(out, [field], () => {
      out.text(1, name);
      nest(out, [2], () => out.text(2, `${JSON.stringify(extension)}\n`));
    });
  }
}
