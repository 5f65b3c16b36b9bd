// A cache of recently encoded watch events, so that each is encoded once for all watchers.
import { InFlightMap } from "@keelson/base";
import type { KubeObject } from "@keelson/api";
import type { CachedObject } from "../cache/cached-object.ts";
import { sharedFrameBytesMax, sharedFramesMax } from "../limits.ts";

/** The object that a frame encodes. */
type Source = CachedObject | KubeObject;

type Frames = { readonly byVariant: Map<string, Uint8Array>; bytes: number };

/** The number of open watches, and their shared cache of encoded events. */
export type Watches = { open: number; readonly frames: SharedFrames };

export class SharedFrames {
  readonly #kept = new InFlightMap<Source, Frames>();
  #bytes = 0;
  // The last lookup, which is usually also the next one.
  #object: Source | undefined;
  #variant = "";
  #frame: Uint8Array | undefined;

  find(object: Source, variant: string): Uint8Array | undefined {
    if (object === this.#object && variant === this.#variant) return this.#frame;
    const frame = this.#kept.get(object)?.byVariant.get(variant);
    if (frame !== undefined) this.#remember(object, variant, frame);
    return frame;
  }

  /** Caches and returns the frame, evicting the oldest ones. */
  keep(object: Source, variant: string, frame: Uint8Array): Uint8Array {
    let frames = this.#kept.get(object);
    if (frames === undefined) {
      frames = { byVariant: new Map(), bytes: 0 };
      this.#kept.set(object, frames);
    }
    frames.byVariant.set(variant, frame);
    frames.bytes += frame.length;
    this.#bytes += frame.length;
    this.#remember(object, variant, frame);
    for (const [oldest, { bytes }] of this.#kept) {
      if (this.#kept.size <= sharedFramesMax && this.#bytes <= sharedFrameBytesMax) break;
      this.#kept.delete(oldest);
      this.#bytes -= bytes;
    }
    return frame;
  }

  #remember(object: Source, variant: string, frame: Uint8Array): void {
    this.#object = object;
    this.#variant = variant;
    this.#frame = frame;
  }
}
