// Proves that a historical read closes its storage cursors before it pauses. An open one would prevent all page reuse.
import { expect, it } from "vitest";
import { text, utf8 } from "@keelson/base";
import type { TableEntry } from "@keelson/ports";
import { mvccpb } from "@keelson/wire";
import type { PastView } from "./history.ts";
import { encodeU64 } from "./row-keys.ts";
import { scanPages } from "./scan.ts";

it("closes its iterators at the end of a step", () => {
  const open = new Set<string>();
  const table = (name: string, keys: readonly string[]) => ({
    visit(from: Uint8Array, to: Uint8Array | undefined, visitor: (value: Uint8Array) => boolean): void {
      for (const { value } of this.range(from, to)) if (!visitor(value)) return;
    },
    *range(from: Uint8Array, to: Uint8Array | undefined): Generator<TableEntry, void> {
      open.add(name);
      try {
        for (const key of keys.filter((one) => one >= text(from) && (to === undefined || one < text(to))))
          yield {
            key: utf8(key),
            value: name === "graves" ? encodeU64(4) : mvccpb.KeyValue.encode({ key: utf8(key), modRevision: 3 }),
          };
      } finally {
        open.delete(name);
      }
    },
  });
  const tables = { current: table("current", ["a", "c", "e"]), tombstones: table("graves", ["b", "d", "f"]) };
  // A view that reads nothing but the two: every key is of revision 3.
  const view = {
    tables: { ...tables, history: table("history", []) },
    revision: 5,
    isCurrent: () => false,
    log: { stepSize: { rows: 3, bytes: 1_000 } },
  };
  const pages = scanPages(view as unknown as PastView, { from: utf8("a"), to: undefined }, { readsValues: true });
  expect(pages.next().value).toHaveLength(2);
  expect([...open]).toEqual([]);
});
