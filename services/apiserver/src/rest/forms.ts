// The representations of an object: whole, as a list item, as a table row, or as metadata only. Each is encoded once
// per object and API version, and shared by all readers.
import { formatApiVersion, type Kind, type KubeObject } from "@keelson/api";
import { concatBytes, startsWithBytes, utf8 } from "@keelson/base";
import { type CachedObject, takeEncoding } from "../cache/cached-object.ts";
import { atVersion } from "../extensions/at-version.ts";

/**
 * The object's JSON as a list item, in chunks that mostly reuse the stored bytes. Only custom resources include their
 * type in list items.
 */
export function itemPieces(cached: CachedObject, kind: Kind, isKept = true): readonly Uint8Array[] {
  const fields = fieldsOf(cached, kind);
  if (fields !== undefined) return [beforeRevision, utf8(String(cached.revision)), afterRevision, fields];
  return [isKept ? itemBytes(cached, kind) : cached.passing(variantOf(kind), (object) => itemText(object, kind))];
}

const beforeRevision = utf8('{"metadata":{"resourceVersion":"');
const afterRevision = utf8('",');

function itemBytes(cached: CachedObject, kind: Kind): Uint8Array {
  return cached.encoded(variantOf(kind), (object) => itemText(object, kind));
}

/** The cache key for the encodings that differ between kinds. */
export function variantOf(kind: Kind): string {
  return formatApiVersion(kind) + (kind.custom?.variant ?? "");
}

/** JSON of the whole object. */
export function wholeBytes(cached: CachedObject, kind: Kind): Uint8Array {
  const fields = fieldsOf(cached, kind);
  if (fields !== undefined) return atRevision(fields, kind, String(cached.revision));
  const item = itemBytes(cached, kind);
  return kind.custom === undefined ? concatBytes([typeHead(kind), item.subarray(1)]) : item;
}

/** The same with a trailing newline, built from the stored bytes; undefined if they cannot be reused. */
export function storedBytes(cached: CachedObject, kind: Kind): Uint8Array | undefined {
  const fields = fieldsOf(cached, kind);
  return fields === undefined ? undefined : atRevision(fields, kind, String(cached.revision), lineEnd);
}

/** The same for an object that was written just now. */
export function writtenBytes(object: KubeObject, kind: Kind): Uint8Array | undefined {
  const value = takeEncoding(object);
  const fields = value === undefined ? undefined : storedFields(value, kind);
  const { resourceVersion } = object.metadata;
  return fields === undefined || resourceVersion === undefined
    ? undefined
    : atRevision(fields, kind, resourceVersion, lineEnd);
}

const lineEnd = utf8("\n");

function atRevision(fields: Uint8Array, kind: Kind, revision: string, end: Uint8Array = nothing): Uint8Array {
  return concatBytes([storedHead(kind), utf8(`"resourceVersion":"${revision}",`), fields, end]);
}

const nothing = new Uint8Array(0);

/** Like `storedFields`, but verifies that the value parses as this kind, since another writer may have stored it. */
function fieldsOf(cached: CachedObject, kind: Kind): Uint8Array | undefined {
  const fields = storedFields(cached.value, kind);
  return fields !== undefined && cached.outline.kind === kind.kind ? fields : undefined;
}

const quote = 0x22;

/** The stored bytes after `"metadata":{`, if the value is at the kind's version. */
function storedFields(value: Uint8Array, kind: Kind): Uint8Array | undefined {
  if (kind.custom !== undefined) return undefined;
  const head = storedHead(kind);
  return value[head.length] === quote && startsWithBytes(value, head) ? value.subarray(head.length) : undefined;
}

function itemText(stored: KubeObject, kind: Kind): string {
  return JSON.stringify(listItem(stored, kind));
}

/** An object as an item of a list, where only custom resources repeat their type. */
export function listItem(stored: KubeObject, kind: Kind): object {
  const { apiVersion: _apiVersion, kind: _kind, ...rest } = atVersion(stored, kind);
  return kind.custom === undefined ? rest : { apiVersion: formatApiVersion(kind), kind: kind.kind, ...rest };
}

const heads = new WeakMap<Kind, { readonly type: Uint8Array; readonly stored: Uint8Array }>();

function headsOf(kind: Kind): { readonly type: Uint8Array; readonly stored: Uint8Array } {
  let known = heads.get(kind);
  if (known === undefined) {
    const type = `{"kind":${JSON.stringify(kind.kind)},"apiVersion":${JSON.stringify(formatApiVersion(kind))},`;
    known = { type: utf8(type), stored: utf8(`${type}"metadata":{`) };
    heads.set(kind, known);
  }
  return known;
}

/** `{"kind":"Pod","apiVersion":"v1",` */
function typeHead(kind: Kind): Uint8Array {
  return headsOf(kind).type;
}

/** `{"kind":"Pod","apiVersion":"v1","metadata":{`, as `encodeStored` begins. */
function storedHead(kind: Kind): Uint8Array {
  return headsOf(kind).stored;
}

export type ListMetadata = {
  readonly resourceVersion: string;
  readonly continue?: string | undefined;
  readonly remainingItemCount?: number | undefined;
};

/** JSON of a list of objects. */
export function listBytes(kind: Kind, metadata: ListMetadata, objects: readonly CachedObject[]): Uint8Array {
  const parts: Uint8Array[] = [itemsHead(kind, metadata)];
  objects.forEach((object, index) => {
    if (index > 0) parts.push(comma);
    parts.push(...itemPieces(object, kind));
  });
  parts.push(itemsEnd);
  return concatBytes(parts);
}

/** The bytes before the first item of a list. */
export function itemsHead(kind: Kind, metadata: ListMetadata): Uint8Array {
  return arrayHead({ kind: kind.listKind, apiVersion: formatApiVersion(kind), metadata }, "items");
}

/** The JSON of an object that is not empty, up to the start of an array in a further field. */
export function arrayHead(envelope: object, field: string): Uint8Array {
  return utf8(`${JSON.stringify(envelope).slice(0, -1)},"${field}":[`);
}

export const comma = utf8(",");
export const itemsEnd = utf8("]}\n");

/** PartialObjectMetadata of one object. */
export function partialMetadata(object: KubeObject, version: string): KubeObject {
  return { kind: "PartialObjectMetadata", apiVersion: `meta.k8s.io/${version}`, metadata: object.metadata };
}
