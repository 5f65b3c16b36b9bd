// Observations of state that takes a moment to reach proxies and DNS.
import { isDeepStrictEqual } from "node:util";
import type { Context } from "../../../scenario.ts";

const settleMsMax = 40_000;

/**
 * Polls until `probe` returns `awaited`, and observes its last result. A cluster that never gets there is observed as it
 * is, so `awaited` only ends the wait: the comparison is still with upstream.
 */
export async function settle<T>(t: Context, name: string, awaited: T, probe: () => Promise<T>): Promise<void> {
  const deadlineMs = t.nowMs() + settleMsMax;
  let seen: T | undefined;
  await t.eventually(name, async () => {
    seen = await probe();
    return isDeepStrictEqual(seen, awaited) || t.nowMs() > deadlineMs;
  });
  t.observe(name, seen);
}

/** The results of `probe` by key, one after the other. */
export async function each<T>(keys: readonly string[], probe: (key: string) => Promise<T>): Promise<Record<string, T>> {
  const results: Record<string, T> = {};
  for (const key of keys) results[key] = await probe(key);
  return results;
}

/** The distinct results of several attempts, sorted. With 30, the chance to miss one of two endpoints is 2 in a billion. */
export async function distinct(probe: () => Promise<string>, attempts = 30): Promise<readonly string[]> {
  const seen = new Set<string>();
  for (let attempt = 0; attempt < attempts; attempt++) {
    const result = await probe();
    seen.add(result);
    if (result === "timeout") break;
  }
  return [...seen].sort();
}

let sentinels = 0;

/** A name for an object whose arrival shows that all earlier changes have arrived. */
export function sentinelName(): string {
  return `sentinel-${++sentinels}`;
}
