// Objects that this server has written but not yet seen in the watch stream. When the same bytes arrive, watchers reuse
// the writer's parsed object and encodings instead of parsing them again. Until then, the next write of the same key can
// start from an acknowledged one instead of the older cached object.
import { isJsonObject, type KubeObject } from "@keelson/api";
import { byteString, equalBytes, InFlightMap, utf8 } from "@keelson/base";
import { withMeta } from "@keelson/rest";
import { ownWritesMax } from "../limits.ts";
import { encodeStored, keepEncoding } from "./cached-object.ts";

export class OwnWrite {
  readonly value: Uint8Array;
  /** Set once the store has acknowledged the write. */
  revision: number | undefined;
  /** False once the attempt has ended, with any outcome. */
  isInFlight = true;
  #object: KubeObject;

  constructor(object: KubeObject) {
    this.value = encodeStored(object);
    this.#object = object;
  }

  get object(): KubeObject {
    return this.#object;
  }

  /** The object as stored at that revision. The response and the watch event share the same instance. */
  at(revision: number): KubeObject {
    const resourceVersion = String(revision);
    if (this.#object.metadata.resourceVersion !== resourceVersion)
      this.#object = withMeta(this.#object, { resourceVersion });
    return this.#object;
  }

  /** Records the store's acknowledgement. Returns the object for the response, which can reuse the stored bytes. */
  written(revision: number): KubeObject {
    this.revision = revision;
    return keepEncoding(this.at(revision), this.value);
  }
}

export class OwnWrites {
  /** By key, oldest first. */
  readonly #writes = new InFlightMap<string, OwnWrite>();

  /** Registers a write before it is sent to the store, which may still reject it. */
  begin(key: string, object: KubeObject): OwnWrite {
    const write = new OwnWrite(object);
    if (holdsUndefined(object)) return write; // would differ from the parsed bytes
    this.#writes.set(byteString(utf8(key)), write);
    if (this.#writes.size > ownWritesMax) this.#writes.delete(this.#writes.keys().next().value as string);
    return write;
  }

  /** This server's last write of the key, whatever its outcome, until the cache has it. */
  last(key: string): OwnWrite | undefined {
    return this.#writes.get(byteString(utf8(key)));
  }

  clear(): void {
    this.#writes.clear();
  }

  /** Removes and returns the write that produced these bytes, if this server made it. */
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
  // Skip fieldsV1: it is often half of the object and contains only field names.
  for (const field in value) if (field !== "fieldsV1" && holdsUndefined(value[field])) return true;
  return false;
}
