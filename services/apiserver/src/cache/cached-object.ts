// One stored object at one revision. It is parsed when looked at and encoded once per API version; both results are
// shared by every list and watch, so nobody may change them.
import { AppError, startsWithBytes, text, utf8 } from "@keelson/base";
import { decodeStored, isJsonObject, type KubeObject, outlineOf } from "@keelson/api";
import { sealedPrefix } from "../encryption/provider.ts";
import type { ParsedObjects } from "./parsed-objects.ts";

export type CachedParts = {
  /** What led to this revision, as the store keeps it; undefined when the object came from a snapshot. */
  readonly cause?: Uint8Array | undefined;
  /** What the value says, where that is known. */
  readonly object?: KubeObject | undefined;
  /** Decides how long the object stays parsed; undefined: for ever. */
  readonly parsed?: ParsedObjects | undefined;
};

export class CachedObject {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The mod revision: the object's resourceVersion. */
  readonly revision: number;
  readonly createRevision: number;
  readonly #cause: Uint8Array | undefined;
  #parsed: ParsedObjects | undefined;
  #object: KubeObject | undefined;
  #outline: KubeObject | undefined;
  #encoded: Map<string, Uint8Array> | undefined;

  constructor(key: Uint8Array, value: Uint8Array, revision: number, createRevision: number, parts: CachedParts = {}) {
    this.key = key;
    this.value = value;
    this.revision = revision;
    this.createRevision = createRevision;
    this.#cause = parts.cause;
    this.#parsed = parts.parsed;
    if (parts.object !== undefined) this.#hold(parts.object);
  }

  /** Trace of the request that wrote this revision. */
  get traceparent(): string | undefined {
    if (this.#cause === undefined) return undefined;
    const { trace } = JSON.parse(text(this.#cause)) as { readonly trace?: unknown };
    return typeof trace === "string" ? trace : undefined;
  }

  /** The stored object with its resourceVersion. Shared: never changed. Asked for later, it may be another, equal one. */
  get object(): KubeObject {
    return this.#object ?? this.#hold(parseStored(this.value, this.revision));
  }

  /** The object, which stays parsed from now on: for who goes through the same ones again and again. */
  get kept(): KubeObject {
    this.#parsed = undefined;
    return this.object;
  }

  /** At least its type and what selectors see of it. Parses it once at most. */
  get outline(): KubeObject {
    if (this.#object !== undefined || this.#parsed === undefined) return this.object;
    return (this.#outline ??= outlineOf(parseStored(this.value, this.revision)));
  }

  #hold(object: KubeObject): KubeObject {
    this.#object = object;
    this.#parsed?.add(this);
    return object;
  }

  /** Leaves bytes and outline. */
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

  /** Like `encoded`, but nothing that is made for it is kept: for who passes through very many objects. */
  passing(variant: string, encode: (object: KubeObject) => string): Uint8Array {
    return this.#encoded?.get(variant) ?? utf8(encode(this.#object ?? parseStored(this.value, this.revision)));
  }

  /** Bytes made by `encode` for `variant`, made once. */
  encoded(variant: string, encode: (object: KubeObject) => string): Uint8Array {
    this.#encoded ??= new Map();
    let bytes = this.#encoded.get(variant);
    if (bytes === undefined) {
      bytes = utf8(encode(this.object));
      this.#encoded.set(variant, bytes);
    }
    return bytes;
  }
}

/** Decodes a stored value, of this server or of Kubernetes' own, and puts the revision into its metadata. */
export function parseStored(value: Uint8Array, revision: number): KubeObject {
  const object = decode(value);
  const metadata = { ...object.metadata, resourceVersion: String(revision) };
  return { ...object, metadata };
}

/**
 * The bytes to store: the object without its resourceVersion, its type and metadata in front, where `storedFields` looks
 * for them.
 */
export function encodeStored(object: KubeObject): Uint8Array {
  const { kind, apiVersion, metadata: all, ...rest } = object;
  const { resourceVersion: _, ...metadata } = all;
  return utf8(JSON.stringify({ kind, apiVersion, metadata, ...rest }));
}

const encodings = new WeakMap<KubeObject, Uint8Array>();

/** Keeps what an object was stored as for the answer to its writer. */
export function keepEncoding(object: KubeObject, value: Uint8Array): KubeObject {
  encodings.set(object, value);
  return object;
}

export function encodingOf(object: KubeObject): Uint8Array | undefined {
  return encodings.get(object);
}

function decode(value: Uint8Array): KubeObject {
  const stored = decodeStored(value);
  if (stored.ok) {
    const { metadata } = stored.object;
    return { ...stored.object, metadata: isJsonObject(metadata) ? (metadata as KubeObject["metadata"]) : {} };
  }
  // An empty object in its place would be written back over it.
  if (startsWithBytes(value, sealedPrefix))
    throw new AppError("store.sealed", "unable to transform a stored value: no matching prefix found");
  if (stored.isForeign) throw new AppError("store.unknown-kind", `unable to decode a stored value: ${stored.message}`);
  // Somebody wrote something else with etcdctl: it is shown as an empty object rather than breaking every list.
  return { metadata: {} };
}
