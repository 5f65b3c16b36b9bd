// Proves that a machine lists the folders of its restores during an operation too, and keeps the one that a rollback needs.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import type { SafetyCopy } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { machineFiles } from "../files.ts";
import { removableCopiesOf, safetyCopiesOf } from "./inventory-task.ts";

const folders = ["before-keelson-a", "before-keelson-b"];

function folderNames(copies: readonly SafetyCopy[]): readonly string[] {
  return copies.map(({ path }) => basename(path)).toSorted();
}

test.for([
  { operation: { kind: "reconfigure" }, removable: folders },
  { operation: { kind: "restore", checkpoint: "before-keelson-b" }, removable: ["before-keelson-a"] },
])("during a $operation.kind", ({ operation, removable }) => {
  const files = machineFiles(mkdtempSync(join(tmpdir(), "keelson-inventory-")));
  onTestFinished(() => rmSync(files.root, { recursive: true }));
  for (const name of folders) mkdirSync(join(files.layout.dataDir, name), { recursive: true });
  mkdirSync(dirname(files.settings), { recursive: true });
  writeFileSync(files.settings, JSON.stringify({ format: 1, cluster: {}, operation }));
  expect(folderNames(safetyCopiesOf(files, "cp-1"))).toEqual(folders);
  expect(folderNames(removableCopiesOf(files, "cp-1"))).toEqual(removable);
});
