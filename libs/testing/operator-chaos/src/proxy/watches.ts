// The operator's open watches, and the holds that keep events from them. A watch gets its events in order and without
// gaps: a hold only delays them, or ends the watch before the first of them.
import type { HttpClientResponse, HttpResponse } from "@keelson/ports";
import { allResources, type ReadFault } from "../faults/fault.ts";
import { WatchFrames } from "./watch-frames.ts";

type Watch = {
  readonly resource: string;
  readonly response: HttpResponse;
  readonly held: Uint8Array[];
  hasEnded: boolean;
};

export function covers(fault: ReadFault, resource: string): boolean {
  return fault.resource === allResources || fault.resource === resource;
}

export class Watches {
  readonly #open = new Set<Watch>();
  readonly #holds = new Set<ReadFault>();
  readonly #onHeld: (fault: ReadFault) => void;
  /** The resources of the watches that `skip` has ended, and that the operator has not opened again. */
  #awaited: string[] = [];

  constructor(onHeld: (fault: ReadFault) => void) {
    this.#onHeld = onHeld;
  }

  get holds(): readonly ReadFault[] {
    return [...this.#holds];
  }

  get isAwaitingRelist(): boolean {
    return this.#awaited.length > 0;
  }

  /** Resolves when the API server or the operator has ended the watch. */
  async relay(resource: string, upstream: HttpClientResponse, response: HttpResponse): Promise<void> {
    const watch: Watch = { resource, response, held: [], hasEnded: false };
    const frames = new WatchFrames(upstream.headers["content-type"] ?? "");
    if (this.#awaited.includes(resource)) this.#awaited.splice(this.#awaited.indexOf(resource), 1);
    this.#open.add(watch);
    response.onClose(() => this.#open.delete(watch));
    try {
      for await (const chunk of upstream.body) {
        if (!this.#open.has(watch)) return upstream.cancel();
        for (const frame of frames.push(chunk)) watch.held.push(frame);
        this.#deliver(watch);
      }
    } finally {
      watch.hasEnded = true;
      this.#deliver(watch);
    }
  }

  hold(fault: ReadFault): void {
    this.#holds.add(fault);
  }

  /** Delivers what `fault` has held, unless another hold keeps it. */
  release(fault: ReadFault): void {
    this.#holds.delete(fault);
    for (const watch of this.#open) this.#deliver(watch);
  }

  /** Ends the watches that have missed events. Returns their resources. */
  skip(fault: ReadFault): readonly string[] {
    this.#holds.delete(fault);
    const behind = [...this.#open].filter(({ resource, held }) => covers(fault, resource) && held.length > 0);
    for (const watch of behind) {
      this.#open.delete(watch);
      this.#awaited.push(watch.resource);
      watch.response.end();
    }
    return behind.map(({ resource }) => resource);
  }

  stopAwaiting(): void {
    this.#awaited = [];
  }

  #deliver(watch: Watch): void {
    if (!this.#open.has(watch)) return;
    const holds = this.holds.filter((fault) => covers(fault, watch.resource));
    if (holds.length > 0 && watch.held.length > 0) return holds.forEach((fault) => this.#onHeld(fault));
    for (const frame of watch.held.splice(0)) watch.response.write(frame);
    if (!watch.hasEnded) return;
    this.#open.delete(watch);
    watch.response.end();
  }
}
