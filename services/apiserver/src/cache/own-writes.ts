// Objects that this server writes and has not seen come back yet. What comes back are the same objects as bytes: who watches
// them need not wait for these to be parsed, and shares with their writer what is made of them.
import { isJsonObject, type KubeObject } from "@keelson/api";
import { byteString, equalBytes, utf8 } from "@keelson/base";
import { withMeta } from "@keelson/rest";
import { ownWritesMax } from "../limits.ts";
import { encodeStored, keepEncoding } from "./cached-object.ts";

export class OwnWrite {
  readonly value: Uint8Array;
  #object: KubeObject;

  constructor(object: KubeObject) {
    this.value = encodeStored(object);
    this.#object = object;
  }

  /** As it was stored at that revision: the same object for the answer and for the event, whichever comes first. */
  at(revision: number): KubeObject {
    const resourceVersion = String(revision);
    if (this.#object.metadata.resourceVersion !== resourceVersion)
      this.#object = withMeta(this.#object, { resourceVersion });
    return keepEncoding(this.#object, this.value);
  }
}

export class OwnWrites {
  /** By key, oldest first. */
  readonly #writes = new Map<string, OwnWrite>();

  /** Before it is sent to the store, which may refuse it. */
  begin(key: string, object: KubeObject): OwnWrite {
    const write = new OwnWrite(object);
    if (holdsUndefined(object)) return write; // bytes have no such fields
    this.#writes.set(byteString(utf8(key)), write);
    if (this.#writes.size > ownWritesMax) this.#writes.delete(this.#writes.keys().next().value as string);
    return write;
  }

  /** The write that has put these bytes there, if it is one of ours. */
  take(key: Uint8Array, value: Uint8Array): OwnWrite | undefined {
    const name = byteString(key);
    const write = this.#writes.get(name);
    if (write === undefined || !equalBytes(write.value, value)) return undefined;
    this.#writes.delete(name);
    return write;
  }
}

function holdsUndefined(value: unknown): boolean {
  if (value === undefined) return true;
  if (Array.isArray(value)) return value.some(holdsUndefined);
  if (!isJsonObject(value)) return false;
  // Sets of managed fields are half of an object, and hold nothing but names.
  for (const field in value) if (field !== "fieldsV1" && holdsUndefined(value[field])) return true;
  return false;
}
