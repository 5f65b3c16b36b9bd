// The keys and values of a store, as the judge expects, reads and compares them.
import { must, text } from "@keelson/base";
import { RpcError } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { type Site, sleep } from "./site.ts";
import { Violation } from "./verdict.ts";

export type Contents = ReadonlyMap<string, string>;

export const allKeys = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
export const callOptions = { timeoutMs: 2_000 };

/** How long the judge waits for anything that must happen, and how often it looks. */
export const patienceMs = 30_000;
export const pollMs = 50;

export function describeContents(contents: Contents): string {
  const pairs = [...contents].map(([key, value]) => `${key}=${value}`);
  return `{${pairs.sort().join(" ")}}`;
}

export function isSame(one: Contents, other: Contents): boolean {
  return describeContents(one) === describeContents(other);
}

export function contentsOf(kvs: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]): Contents {
  return new Map(kvs.map(({ key, value }) => [text(key), text(value)]));
}

/** A linearizable read, after which the member has every write that was acknowledged. */
export async function readAll(
  site: Site,
  machine: number,
): Promise<{ readonly revision: number; readonly contents: Contents }> {
  const { header, kvs } = await repeated(site, machine, () =>
    site.channel(machine).unary(etcdserverpb.KV.Range, allKeys, callOptions),
  );
  return { revision: must(header, "a response has a header").revision, contents: contentsOf(kvs) };
}

/** Repeats a call to a member that must serve it sooner or later. */
export async function repeated<T>(site: Site, machine: number, call: () => Promise<T>): Promise<T> {
  const deadlineMs = site.clock.monoMs() + patienceMs;
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      const failure = site.failureOf(machine);
      if (failure !== undefined) throw new Violation("separation", `m${machine} ended itself: ${failure.message}`);
      if (site.clock.monoMs() > deadlineMs)
        throw new Violation("success", `m${machine} does not serve: ${error.message}`);
      await sleep(site, pollMs);
    }
  }
}
