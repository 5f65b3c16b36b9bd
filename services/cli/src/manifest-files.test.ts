// Proves that `-f` reads files and folders as kubectl does, and names the file that it cannot read.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readManifests } from "./manifest-files.ts";

const yaml = (name: string): string => `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n`;

test("a folder gives its manifests by name, in any encoding", async () => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-manifests-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "b"));
  const items = [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "listed" } }];
  writeFileSync(join(folder, "a.yml"), `\uFEFF${yaml("one")}---\n${yaml("two")}`.replaceAll("\n", "\r\n"), "utf16le");
  writeFileSync(join(folder, "b/inner.yaml"), yaml("inner"));
  writeFileSync(join(folder, "c.json"), `\uFEFF${JSON.stringify({ apiVersion: "v1", kind: "List", items })}`);
  writeFileSync(join(folder, "notes.txt"), "kind: [");
  const names = async (isRecursive: boolean) =>
    (await readManifests([folder], isRecursive)).map(({ metadata }) => metadata.name);
  expect(await names(false)).toEqual(["one", "two", "listed"]);
  expect(await names(true)).toEqual(["one", "two", "inner", "listed"]);
  await expect(readManifests([join(folder, "notes.txt")], false)).rejects.toThrow("notes.txt: ");
  await expect(readManifests([join(folder, "none")], false)).rejects.toThrow("no such file");
});
