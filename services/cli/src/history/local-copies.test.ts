// Proves that `keelson forget` finds every store that a restore has replaced in a local cluster.
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { layoutOf } from "@keelson/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { findLocalCopies } from "./local-copies.ts";

test("a replaced store is a safety copy whatever its age, and the present store is none", () => {
  const dataDir = mkdtempSync(join(tmpdir(), "keelson-local-copies-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const layout = layoutOf(dataDir);
  for (const name of ["store-1", "store-1.before-a"]) mkdirSync(layout.data(name), { recursive: true });
  expect(findLocalCopies(dataDir).safetyCopies.map(({ path }) => path)).toEqual([layout.data("store-1.before-a")]);
});
