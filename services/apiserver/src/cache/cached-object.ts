// One stored object at one revision. It is parsed lazily and encoded once per API version. Both results are shared by
// all lists and watches and must not be mutated.
import { AppError, startsWithBytes, utf8 } from "@keelson/base";
import { decodeStored, isJsonObject, type KubeObject, type Labels, outlineOf } from "@keelson/api";
import { encryptedPrefix } from "../encryption/provider.ts";
import type { ParsedObjects } from "./parsed-objects.ts";

export type CachedParts = {
  /** The stored cause of this revision, as JSON; undefined if the object came from a snapshot. */
  readonly cause?: string | undefined;
  /** The parsed value, if already available. */
  readonly object?: KubeObject | undefined;
  /** The cache that limits how long the object stays parsed; if undefined, it stays parsed. */
  readonly parsed?: ParsedObjects | undefined;
};

const noLabels: Labels = {};

export class CachedObject {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The mod revision: the object's resourceVersion. */
  readonly revision: number;
  readonly createRevision: number;
  /** Only a cause with a trace is kept. */
  readonly #cause: string | undefined;
  #parsed: ParsedObjects | undefined;
  #object: KubeObject | undefined;
  #outline: KubeObject | undefined;
  #labels: Labels | undefined;
  /** Nearly every object has one encoding at most, and a Map for each would double its share of the heap. */
  #firstVariant: string | undefined;
  #firstEncoding: Uint8Array | undefined;
  #otherEncodings: Map<string, Uint8Array> | undefined;

  constructor(key: Uint8Array, value: Uint8Array, revision: number, createRevision: number, parts: CachedParts = {}) {
    this.key = key;
    this.value = value;
    this.revision = revision;
    this.createRevision = createRevision;
    this.#cause = parts.cause?.includes('"trace":') === true ? parts.cause : undefined;
    this.#parsed = parts.parsed;
    if (parts.object !== undefined) this.#hold(parts.object);
  }

  /** Trace of the request that wrote this revision. */
  get traceparent(): string | undefined {
    if (this.#cause === undefined) return undefined;
    const { trace } = JSON.parse(this.#cause) as { readonly trace?: unknown };
    return typeof trace === "string" ? trace : undefined;
  }

  /**
   * The stored object with its resourceVersion. It is shared and must not be mutated. A later call may return an equal
   * copy.
   */
  get object(): KubeObject {
    return this.#object ?? this.#hold(parseStored(this.value, this.revision));
  }

  get isParsed(): boolean {
    return this.#object !== undefined;
  }

  /** Like `object`, but does not keep it parsed. For callers that go through many objects once. */
  get transient(): KubeObject {
    return this.#object ?? parseStored(this.value, this.revision);
  }

  /** The object, pinned in parsed form. For callers that read the same objects repeatedly. */
  get kept(): KubeObject {
    this.#parsed = undefined;
    return this.object;
  }

  /** At least the type and the fields that selectors read. Parses the object at most once. */
  get outline(): KubeObject {
    if (this.#object !== undefined || this.#parsed === undefined) return this.object;
    return (this.#outline ??= outlineOf(parseStored(this.value, this.revision)));
  }

  /** Kept apart, because a label selector reads nothing else of most objects. */
  get labels(): Labels {
    return (this.#labels ??= this.outline.metadata.labels ?? noLabels);
  }

  #hold(object: KubeObject): KubeObject {
    this.#object = object;
    this.#parsed?.add(this);
    return object;
  }

  /** Drops everything but the bytes and the outline. */
  shrink(): void {
    if (this.#object === undefined || this.#parsed === undefined) return;
    this.#outline ??= outlineOf(this.#object);
    this.#object = undefined;
  }

  /** The same object at a later revision: what a DELETED event shows. */
  at(revision: number): CachedObject {
    const later = new CachedObject(this.key, this.value, revision, this.createRevision, { parsed: this.#parsed });
    later.#outline = this.#outline;
    return later;
  }

  /** Like `encoded`, but caches nothing. For callers that iterate over very many objects. */
  passing(variant: string, encode: (object: KubeObject) => string): Uint8Array {
    return this.#encodingOf(variant) ?? utf8(encode(this.transient));
  }

  /** Like `encoded`, for a binary encoding. Does not keep the object parsed. */
  binary(variant: string, encode: (object: KubeObject) => Uint8Array): Uint8Array {
    // The encoders write into a slab of short-lived arrays, all of which a kept one would keep in memory.
    return this.#encodingOf(variant) ?? this.#keepEncoding(variant, new Uint8Array(encode(this.transient)));
  }

  /** The result of `encode`, cached per `variant`. */
  encoded(variant: string, encode: (object: KubeObject) => string): Uint8Array {
    return this.#encodingOf(variant) ?? this.#keepEncoding(variant, utf8(encode(this.object)));
  }

  #encodingOf(variant: string): Uint8Array | undefined {
    return variant === this.#firstVariant ? this.#firstEncoding : this.#otherEncodings?.get(variant);
  }

  #keepEncoding(variant: string, bytes: Uint8Array): Uint8Array {
    if (this.#firstVariant === undefined) {
      this.#firstVariant = variant;
      this.#firstEncoding = bytes;
    } else (this.#otherEncodings ??= new Map()).set(variant, bytes);
    return bytes;
  }
}

/** Decodes a value stored by Keelson or by an upstream API server, and sets its resourceVersion. */
export function parseStored(value: Uint8Array, revision: number): KubeObject {
  const object = decode(value);
  const metadata = { ...object.metadata, resourceVersion: String(revision) };
  return { ...object, metadata };
}

/**
 * The bytes to store: the object without its resourceVersion, with type and metadata first, as `storedFields` expects.
 */
export function encodeStored(object: KubeObject): Uint8Array {
  // These three come first. JSON leaves out what is undefined, which costs less than a copy without the field.
  const stored: Record<string, unknown> = {
    kind: undefined,
    apiVersion: undefined,
    metadata: undefined,
    ...(object as object),
  };
  stored["metadata"] = { ...object.metadata, resourceVersion: undefined };
  return utf8(JSON.stringify(stored));
}

const encodings = new WeakMap<KubeObject, Uint8Array>();

/** Remembers an object's stored bytes for the response to the write. */
export function keepEncoding(object: KubeObject, value: Uint8Array): KubeObject {
  encodings.set(object, value);
  return object;
}

/** Forgets them, because a full garbage collection pauses longer for every entry of a WeakMap. */
export function takeEncoding(object: KubeObject): Uint8Array | undefined {
  const value = encodings.get(object);
  encodings.delete(object);
  return value;
}

function decode(value: Uint8Array): KubeObject {
  const stored = decodeStored(value);
  if (stored.ok) {
    const { metadata } = stored.object;
    return { ...stored.object, metadata: isJsonObject(metadata) ? (metadata as KubeObject["metadata"]) : {} };
  }
  // Fail rather than return an empty object, which could be written back over the encrypted value.
  if (startsWithBytes(value, encryptedPrefix))
    throw new AppError("store.sealed", "unable to transform a stored value: no matching prefix found");
  if (stored.isForeign) throw new AppError("store.unknown-kind", `unable to decode a stored value: ${stored.message}`);
  // A non-object value, such as one written with etcdctl, is shown as an empty object rather than breaking every list.
  return { metadata: {} };
}
