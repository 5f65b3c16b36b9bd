// The two sides of a benchmark of the store: a peer, and this checkout. The peer is etcd, or the store of another checkout.
import { execFile } from "node:child_process";
import { resolve } from "node:path";
import { promisify } from "node:util";
import type { ServerKind } from "./cluster.ts";

export type Side = {
  readonly name: ServerKind | "checkout";
  readonly kind: ServerKind;
  /** The root of the other checkout. */
  readonly checkout?: string;
};

export const checkoutHelp = "the peer is the store of that checkout, and both sides run at the same time";

/** Throws if --checkout was given together with one of the flags that select another peer. */
export function refuseBesideCheckout(values: Readonly<Record<string, unknown>>, peerFlags: readonly string[]): void {
  const given = peerFlags.find((name) => values[name] !== undefined);
  if (values["checkout"] !== undefined && given !== undefined)
    throw new RangeError(`--checkout cannot be combined with --${given}`);
}

export function sideOf(kind: ServerKind): Side {
  return { name: kind, kind };
}

/**
 * Builds the other checkout's bundles, and returns both sides. Run them at the same time, and compare CPU time and memory:
 * on a shared host, turns differ by more than two releases do.
 */
export async function sidesWithCheckout(directory: string): Promise<readonly Side[]> {
  const checkout = resolve(directory);
  const build = 'await (await import("@keelson/supervisor")).ensureBundles()';
  await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", build], { cwd: checkout });
  return [{ name: "checkout", kind: "keelson", checkout }, sideOf("keelson")];
}

/** Keeps sides that run at the same time in step. */
export class Barrier {
  #parties: number;
  readonly #waiting: (() => void)[] = [];

  constructor(parties: number) {
    this.#parties = parties;
  }

  /** Resolves when every party has arrived. */
  arrive(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#releaseIfComplete();
    });
  }

  /** The others no longer wait for a party that has ended or failed. */
  leave(): void {
    this.#parties--;
    this.#releaseIfComplete();
  }

  #releaseIfComplete(): void {
    if (this.#waiting.length >= this.#parties) for (const release of this.#waiting.splice(0)) release();
  }
}
