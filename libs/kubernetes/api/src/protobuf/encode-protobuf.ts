// Encodes JSON objects as Kubernetes protobuf, the inverse of decodeProtobuf. Fields are written in number order, as Go
// does, into one buffer. It never throws: the store may hold arbitrary values, so a list, map or message of the wrong
// type is encoded as an empty one.
import { concatBytes, decodeBase64, emptyBytes, parseDuration, readVarint } from "@keelson/base";
import { isJsonObject } from "../object/json.ts";
import { parseApiVersion } from "../object/kube-object.ts";
import { definitionOfKind } from "../schema/schema.ts";
import { plainText } from "../values/plain-text.ts";
import { parseInstant } from "../values/time.ts";
import { protobufMagic } from "./decode-protobuf.ts";
import { findMessage, type MessageField } from "./message-table.ts";
import { ProtoWriter } from "./proto-writer.ts";

type Fields = Readonly<Record<string, unknown>>;

const magic = Uint8Array.from(protobufMagic);

/** Whether objects of the definition can be encoded. */
export function hasProtobufForm(definition: string): boolean {
  return findMessage(definition) !== undefined;
}

/** Wraps an object's message in the `k8s\0` envelope; undefined when the definition has no message table. */
export function encodeProtobufObject(definition: string, object: Fields): Uint8Array | undefined {
  if (!hasProtobufForm(definition)) return undefined;
  const writer = new ProtoWriter();
  writeType(writer, object);
  const raw = writer.open(2);
  writeMessage(writer, definition, object);
  writer.close(raw);
  writer.text(3, "");
  writer.text(4, "");
  return concatBytes([magic, writer.finish()]);
}

function writeType(writer: ProtoWriter, object: Fields): void {
  const typeMeta = writer.open(1);
  writer.text(1, plainText(object["apiVersion"]));
  writer.text(2, plainText(object["kind"]));
  writer.close(typeMeta);
}

/** The kinds of `meta.k8s.io` that responses hold, which belong to no resource. */
const metaKinds = /^(?:Status|PartialObjectMetadata(?:List)?|API(?:Versions|Group|GroupList|ResourceList))$/;

/** The message for an object, by its apiVersion and kind; undefined if it has no protobuf form. */
export function protobufDefinitionOf(object: unknown): string | undefined {
  if (!isJsonObject(object)) return undefined;
  const kind = plainText(object["kind"]);
  const { group = "", version = "" } = parseApiVersion(plainText(object["apiVersion"])) ?? {};
  if ((group === "" || group === "meta.k8s.io") && metaKinds.test(kind))
    // The v1beta1 list numbers its fields differently.
    return version === "v1beta1" && kind.endsWith("List") ? undefined : `meta.v1.${kind}`;
  const name = definitionOfKind({ group, version, kind });
  return name !== undefined && hasProtobufForm(name) ? name : undefined;
}

/** Every list message has its metadata in field 1 and its items in field 2. */
const listField = { metadata: 1, items: 2 } as const;

/** One item of a list with its tag and length, so that a list is the concatenation of its items. */
export function encodeProtobufListItem(definition: string, item: Fields): Uint8Array {
  const writer = new ProtoWriter();
  writeValue(writer, listField.items, definition, item);
  return writer.finish();
}

/** The same as a view into the result of `encodeProtobufObject`: an envelope has its object in the field with that number. */
export function protobufListItemIn(envelope: Uint8Array): Uint8Array {
  const typeMeta = { value: 0, next: 0 };
  readVarint(envelope, magic.length + 1, typeMeta);
  return envelope.subarray(typeMeta.next + typeMeta.value, envelope.length - envelopeEnd.length);
}

/** The bytes before and after the items of a list in its envelope. `list` has apiVersion, kind and metadata. */
export function protobufListFrame(list: Fields, itemsBytes: number): readonly [Uint8Array, Uint8Array] {
  const inner = new ProtoWriter();
  writeValue(inner, listField.metadata, "meta.v1.ListMeta", list["metadata"]);
  const metadata = inner.finish();
  const outer = new ProtoWriter();
  writeType(outer, list);
  outer.head(2, metadata.length + itemsBytes);
  return [concatBytes([magic, outer.finish(), metadata]), envelopeEnd];
}

/** The envelope's empty contentEncoding and contentType. */
const envelopeEnd = Uint8Array.of(0x1a, 0, 0x22, 0);

/** One frame of a watch: four bytes of length, then a `meta.v1.WatchEvent` around an object in its envelope. */
export function encodeProtobufEvent(type: string, object: Uint8Array): Uint8Array {
  const writer = new ProtoWriter();
  writer.text(1, type);
  const extension = writer.open(2);
  writer.bytes(1, object);
  writer.close(extension);
  const event = writer.finish();
  const { length } = event;
  return concatBytes([Uint8Array.of(length >>> 24, length >>> 16, length >>> 8, length), event]);
}

/** The bytes of one message; undefined when the definition has no message table. */
export function encodeProtobuf(definition: string, value: Fields): Uint8Array | undefined {
  if (!hasProtobufForm(definition)) return undefined;
  const writer = new ProtoWriter();
  writeMessage(writer, definition, value);
  return writer.finish();
}

function writeMessage(writer: ProtoWriter, type: string, value: unknown): void {
  if (!isJsonObject(value)) return;
  for (const field of findMessage(type)?.fields ?? []) {
    const inner = field.inline ? value : value[field.json];
    if (inner !== undefined && inner !== null) writeField(writer, field, inner);
  }
}

function writeField(writer: ProtoWriter, { number, type, map, repeated }: MessageField, value: unknown): void {
  if (repeated) for (const item of itemsOf(value)) writeValue(writer, number, type, item);
  else if (!map) writeValue(writer, number, type, value);
  else if (isJsonObject(value)) {
    for (const key in value) {
      const entry = writer.open(number);
      writer.text(1, key);
      writeValue(writer, 2, type, value[key]);
      writer.close(entry);
    }
  }
}

function writeValue(writer: ProtoWriter, number: number, type: string, value: unknown): void {
  switch (type) {
    case "string":
      return writer.text(number, plainText(value));
    case "bytes":
      return writer.bytes(number, bytesOf(plainText(value)));
    case "bool":
      return writer.int(number, value === true ? 1 : 0);
    case "double":
      return writer.double(number, numberOf(value));
    case "int32":
    case "int64":
    case "uint32":
    case "uint64":
      return writer.int(number, typeof value === "bigint" ? value : Math.trunc(numberOf(value)));
    default: {
      const message = writer.open(number);
      writeNamed(writer, type, value);
      writer.close(message);
    }
  }
}

function writeNamed(writer: ProtoWriter, type: string, value: unknown): void {
  switch (type) {
    case "resource.Quantity":
      return writer.text(1, plainText(value ?? 0));
    case "intstr.IntOrString":
      writer.int(1, typeof value === "string" ? 1 : 0);
      writer.int(2, typeof value === "number" ? Math.trunc(numberOf(value)) : 0);
      return writer.text(3, typeof value === "string" ? value : "");
    case "meta.v1.Time":
    case "meta.v1.MicroTime": {
      const instant = parseInstant(plainText(value)) ?? { seconds: 0, nanos: 0 };
      writer.int(1, instant.seconds);
      return writer.int(2, type === "meta.v1.Time" ? 0 : instant.nanos);
    }
    case "meta.v1.Duration":
      return writer.int(1, Math.round(numberOf((parseDuration(plainText(value)) ?? 0) * 1e6)));
    case "meta.v1.FieldsV1":
    case "runtime.RawExtension":
    case "apiextensions.v1.JSON":
      // Go represents null as a message without bytes.
      return value === null || value === undefined ? undefined : writer.text(1, JSON.stringify(value));
    case "authentication.v1.AttestationValue":
    case "authentication.v1.ExtraValue":
    case "authorization.v1.ExtraValue":
    case "certificates.v1.ExtraValue":
    case "meta.v1.Verbs":
      for (const item of itemsOf(value)) writer.text(1, plainText(item));
      return;
    case "apiextensions.v1.JSONSchemaPropsOrBool":
      return writeMessage(
        writer,
        type,
        typeof value === "boolean" ? { allows: value } : { allows: true, schema: value },
      );
    case "apiextensions.v1.JSONSchemaPropsOrArray":
      return writeMessage(writer, type, Array.isArray(value) ? { jSONSchemas: value } : { schema: value });
    case "apiextensions.v1.JSONSchemaPropsOrStringArray":
      return writeMessage(writer, type, Array.isArray(value) ? { property: value } : { schema: value });
    default:
      return writeMessage(writer, type, value);
  }
}

function itemsOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function numberOf(value: unknown): number {
  const number = typeof value === "object" ? 0 : Number(value);
  return Number.isFinite(number) ? number : 0;
}

function bytesOf(base64: string): Uint8Array {
  const decoded = decodeBase64(base64);
  return decoded.ok ? decoded.bytes : emptyBytes;
}
