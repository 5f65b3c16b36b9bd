// A store that remembers everything, as the source of revisions and of the right answers in tests.
import { byteString, emptyBytes, type Prng, text, utf8 } from "@keelson/base";
import type { Compression } from "@keelson/ports";
import { mvccpb } from "@keelson/wire";
import type { ArchivedRevision } from "../contract.ts";

export const noCompression: Compression = {
  compress: (bytes) => bytes,
  decompress: (bytes, length) => (bytes.length === length ? bytes : undefined),
};

/** A key and its new value; without one it is deleted. */
export type Write = readonly [key: string, value?: Uint8Array | string | undefined];

export class ModelStore {
  readonly revisions: ArchivedRevision[] = [];
  readonly #current = new Map<string, mvccpb.KeyValue>();
  revision = 1;
  timeMs = 1_800_000_000_000;

  valueOf(key: string): Uint8Array | undefined {
    return this.#current.get(key)?.value;
  }

  /** Makes one revision. A deleted key must exist. */
  write(...writes: readonly Write[]): number {
    const revision = ++this.revision;
    const events = writes.map((write) => this.#apply(write));
    this.revisions.push({ revision, timeMs: this.timeMs, cause: utf8(`{"request":"${revision}"}`), events });
    return revision;
  }

  /** Makes revisions that create, edit, replace and delete some of `keys` keys. */
  writeRandomly(random: Prng, { revisions, keys }: { readonly revisions: number; readonly keys: number }): void {
    for (let i = 0; i < revisions; i++) {
      const chosen = Array.from({ length: random.chance(0.2) ? 3 : 1 }, () => `/k/${random.below(keys)}`);
      this.timeMs += random.below(2_000);
      this.write(...[...new Set(chosen)].map((key): Write => [key, nextValue(random, this.valueOf(key))]));
    }
  }

  /** All key-values at a revision, in key order. */
  stateAt(revision: number): mvccpb.KeyValue[] {
    const state = new Map<string, mvccpb.KeyValue>();
    for (const { kv } of this.revisions.flatMap((one) => (one.revision <= revision ? one.events : [])))
      if (kv !== undefined) state.set(text(kv.key), kv);
    return [...state.keys()].sort().flatMap((key) => [state.get(key) ?? []].flat().filter((kv) => kv.version > 0));
  }

  #apply([name, given]: Write): mvccpb.Event {
    const prevKv = this.#current.get(name);
    const deleted = { key: utf8(name), createRevision: 0, modRevision: this.revision, version: 0, value: emptyBytes };
    this.#current.delete(name);
    if (given === undefined) return { type: mvccpb.EventType.DELETE, kv: { ...deleted, lease: 0n }, prevKv };
    const value = typeof given === "string" ? utf8(given) : given;
    const numbers = { createRevision: prevKv?.createRevision ?? this.revision, version: (prevKv?.version ?? 0) + 1 };
    const kv = { ...deleted, ...numbers, value, lease: value.length % 5 === 0 ? -7n : 0n };
    this.#current.set(name, kv);
    return { type: mvccpb.EventType.PUT, kv, prevKv };
  }
}

export function randomBytes(random: Prng, length: number): Uint8Array {
  return Uint8Array.from({ length }, () => random.below(256));
}

/** Replaces a few stretches of `value` with others of any length. */
export function edited(random: Prng, value: Uint8Array): Uint8Array {
  const bytes = [...value];
  for (let left = 1 + random.below(3); left > 0; left--)
    bytes.splice(random.below(bytes.length + 1), random.below(20), ...randomBytes(random, random.below(20)));
  return Uint8Array.from(bytes);
}

function nextValue(random: Prng, value: Uint8Array | undefined): Uint8Array | undefined {
  if (value === undefined || random.chance(0.05)) return randomBytes(random, random.below(300));
  return random.chance(0.1) ? undefined : edited(random, value);
}

/** For comparisons, which are slow on byte arrays. */
export function printed(value: unknown): string {
  return JSON.stringify(value, (_, one: unknown) =>
    one instanceof Uint8Array ? byteString(one) : typeof one === "bigint" ? `${one}n` : one,
  );
}
