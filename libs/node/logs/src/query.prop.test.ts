// Proves that a query returns each stored line once and in order, whichever stores have it and however often.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { encodeChunk, formatLines, type Line } from "./chunk.ts";
import { compileGrep } from "./grep.ts";
import { MemoryLogStore } from "./memory-store.ts";
import type { Entry } from "./merge.ts";
import { LogQuery } from "./query.ts";
import { subjectOf } from "./subjects.ts";
import { logTimeOf } from "./time.ts";

const selection = { namespace: "shop", pod: "", uid: "", container: "", workload: "", accepts: async () => true };

/** Each step writes one chunk of a pod to the first store, the second or both, and may repeat lines sent before. */
const steps = fc.array(
  fc.record({ pod: fc.nat(2), count: fc.integer({ min: 1, max: 4 }), to: fc.nat(2), repeated: fc.nat(2) }),
  { maxLength: 80, size: "max" },
);
type Steps = typeof steps extends fc.Arbitrary<infer Value> ? Value : never;

function world(): { stores: MemoryLogStore[]; all: Line[]; write: (steps: Steps) => Promise<void> } {
  const stores = [new MemoryLogStore("a"), new MemoryLogStore("b")];
  const all: Line[] = [];
  const write = async (some: Steps): Promise<void> => {
    for (const { pod, count, to, repeated } of some) {
      for (let i = 0; i < count; i++) all.push({ time: logTimeOf(all.length), tag: "o", text: `${pod} ${all.length}` });
      const [lines = ""] = formatLines(all.filter(({ text }) => text.startsWith(`${pod} `)).slice(-count - repeated));
      const run = { namespace: "shop", pod: `web.${pod}`, uid: `u${pod}`, container: "app", restart: 0 };
      const bytes = encodeChunk({ header: { ...run, node: "n", labels: {}, defaultContainer: "app" }, lines });
      for (const store of stores.filter((_, index) => index !== to))
        await store.append(subjectOf(run, { controller: "", parent: "" }), bytes);
    }
  };
  return { stores, all, write };
}

async function linesOf(batches: AsyncIterable<readonly Entry[]>): Promise<Line[]> {
  return (await Array.fromAsync(batches)).flat().map(({ line }) => line);
}

test("the past agrees with a filter over all lines", async () => {
  const bound = fc.option(fc.nat(200).map(logTimeOf), { nil: undefined, freq: 2 });
  const tails = fc.option(fc.nat(150), { nil: undefined, freq: 2 });
  const patterns = fc.constantFrom("", "1 ", "[05]$");
  const property = fc.property(steps, bound, bound, tails, patterns, async (some, from, until, tail, pattern) => {
    const { stores, all, write } = world();
    await write(some);
    const since = from ?? "";
    const query = await LogQuery.open(stores, selection, { since, until, grep: compileGrep(pattern) });
    const wanted = all.filter(({ time, text }) => time >= since && time < (until ?? "~") && RegExp(pattern).test(text));
    expect(await linesOf(query.past(tail))).toEqual(wanted.slice(Math.max(0, wanted.length - (tail ?? Infinity))));
  });
  await fc.assert(property, { seed: 31, numRuns: 150 });
});

test("following yields each later line once", async () => {
  const property = fc.property(steps, steps, async (before, after) => {
    const { stores, all, write } = world();
    await write(before);
    const query = await LogQuery.open(stores, selection, { since: "", until: undefined, grep: () => true });
    await write(after);
    const lines = [...(await linesOf(query.past(undefined))), ...(await linesOf(query.news(stores)))];
    expect(lines.toSorted((a, b) => (a.time < b.time ? -1 : 1))).toEqual(all);
    expect(await linesOf(query.news(stores))).toEqual([]);
  });
  await fc.assert(property, { seed: 31, numRuns: 50 });
});

test("a store that is down is named, and a query fails only without any", async () => {
  const { stores, all, write } = world();
  await write([{ pod: 0, count: 3, to: 2, repeated: 0 }]);
  const open = (): Promise<LogQuery> =>
    LogQuery.open(stores, selection, { since: "", until: undefined, grep: () => true });
  for (const store of stores.slice(1)) store.isConnected = false;
  const query = await open();
  expect([query.silent, await linesOf(query.past(undefined))]).toEqual([["b"], all]);
  for (const store of stores) store.isConnected = false;
  await expect(open()).rejects.toMatchObject({ code: "logs.unavailable" });
});
