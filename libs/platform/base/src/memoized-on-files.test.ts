// Proves that a cached value follows every file that it was parsed from.
import { expect, test, vi } from "vitest";
import { must } from "./assert.ts";
import { memoizedOnFiles } from "./memoized-on-files.ts";

test("parses again only after a file has changed or vanished", () => {
  const files = new Map(Object.entries({ config: "key", key: "first" }));
  const parse = vi.fn<(read: (path: string) => string) => string>((read) => {
    try {
      return read(read("config"));
    } catch {
      return "unreadable";
    }
  });
  const value = memoizedOnFiles((path) => must(files.get(path), "the file exists"), parse);
  expect([value(), value(), parse.mock.calls.length]).toEqual(["first", "first", 1]);
  files.set("key", "second");
  expect(value()).toBe("second");
  files.delete("key");
  expect(value()).toBe("unreadable");
});
