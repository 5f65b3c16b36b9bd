// Proves that the cache of parsed objects keeps to its limit, and keeps no deleted object beyond the watch history.
import { utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { historyAgeMs, historyEventsMin, parsedBytesMax } from "../limits.ts";
import { CachedObject } from "./cached-object.ts";
import { Collection } from "./collection.ts";
import { ParsedObjects } from "./parsed-objects.ts";

const object = { metadata: { name: "a" } };
const key = utf8("/registry/secrets/a/a");

test("only the newest objects stay parsed", () => {
  const parsed = new ParsedObjects();
  const value = new Uint8Array(parsedBytesMax / 2);
  const all = [1, 2, 3, 4, 5].map((revision) => new CachedObject(key, value, revision, 1, { object, parsed }));
  expect(all.map(({ isParsed }) => isParsed)).toEqual([false, false, true, true, true]);
});

test("objects that come and go do not accumulate, although a watcher parses each deletion", () => {
  const parsed = new ParsedObjects();
  const collection = new Collection("secrets", 0);
  const value = utf8(JSON.stringify(object));
  for (let revision = 1; revision < 10 * historyEventsMin; revision += 2) {
    collection.put(new CachedObject(key, value, revision, revision, { object, parsed }), revision * historyAgeMs);
    collection.remove(key, revision + 1, revision * historyAgeMs);
    expect(collection.changeAt(collection.end - 1)?.object.object.metadata.name).toBe("a");
  }
  expect(parsed.size).toBeLessThan(2 * historyEventsMin);
});
