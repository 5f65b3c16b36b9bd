// Proves which files of a manifests folder count, and when one has a new version.
import { mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { FolderScanner } from "./scan-folder.ts";

const later = (): number => Date.now() + 60_000;

function folderWith(...names: string[]): string {
  const folder = mkdtempSync(join(tmpdir(), "keelson-manifests-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "sub"));
  for (const name of names) writeFileSync(join(folder, name), "a");
  return folder;
}

test("manifests are found by extension in any case, and other files are reported", () => {
  const folder = folderWith("b.YML", "a.yaml", "sub/c.json", "d.yaml.txt", ".e.yaml", "a.yaml~", "README.md");
  symlinkSync("a.yaml", join(folder, "link.yaml"));
  symlinkSync("gone", join(folder, "broken.yaml"));
  const { files, problems } = new FolderScanner(folder).scan(later());
  expect(files.map(({ name }) => name)).toEqual(["a.yaml", "b.YML", "link.yaml", "sub/c.json"]);
  expect(problems.map(({ name }) => name)).toEqual(["broken.yaml", "d.yaml.txt"]);
  expect(new FolderScanner(join(folder, "missing")).scan(later())).toEqual({ files: [], problems: [] });
});

test("a changed or touched file has a new version once it has settled", () => {
  const folder = folderWith("a.yaml");
  const [scanner, path] = [new FolderScanner(folder), join(folder, "a.yaml")];
  const [first] = scanner.scan(later()).files;
  writeFileSync(path, "longer");
  expect(scanner.scan(statSync(path).ctimeMs).files).toEqual([first]);
  expect(first?.read).toThrow("is being written");
  const [second] = scanner.scan(later()).files;
  utimesSync(path, 1, 1);
  expect(new Set([first, second, ...scanner.scan(later()).files].map((file) => file?.version)).size).toBe(3);
});
