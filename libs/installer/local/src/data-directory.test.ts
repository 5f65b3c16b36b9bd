// Proves with git itself that `git add .` takes nothing from a data directory.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { prepareDataDirectory } from "./data-directory.ts";

const clusterFiles = ["cluster.json", "kubeconfig", "pki/admin.key", "run/node-1.kubeconfig", "data/store-1/lock"];
let checkout = "";

beforeEach(() => {
  checkout = mkdtempSync(join(tmpdir(), "keelson-checkout-"));
  execFileSync("git", ["init", "--quiet", checkout]);
});

afterEach(() => rmSync(checkout, { recursive: true, force: true }));

function write(folder: string, files: readonly string[]): void {
  for (const file of files) {
    mkdirSync(dirname(join(checkout, folder, file)), { recursive: true });
    writeFileSync(join(checkout, folder, file), "text");
  }
}

function filesToAdd(): readonly string[] {
  const listed = execFileSync("git", ["ls-files", "--others", "--exclude-standard"], { cwd: checkout });
  return listed.toString().split("\n").filter(Boolean);
}

test.each([
  ["a new one", "cluster", []],
  ["one with manifests", "cluster", ["manifests/app.yaml"]],
  ["one of an earlier release", "cluster", clusterFiles],
  ["the default one, whatever it holds", ".keelson", [...clusterFiles, "snapshot.db"]],
])("git takes nothing from %s", (_, folder, before) => {
  write(folder, before);
  expect(prepareDataDirectory(join(checkout, folder))).toEqual([]);
  write(folder, clusterFiles);
  expect(filesToAdd()).toEqual([]);
});

test("no cluster is created among the user's files, unless git ignores them", () => {
  write("project", ["notes"]);
  expect(() => prepareDataDirectory(join(checkout, "project"))).toThrow("choose a new or empty --data-dir");
  expect(readdirSync(join(checkout, "project"))).toEqual(["notes"]);
  writeFileSync(join(checkout, ".gitignore"), "project\n");
  expect(prepareDataDirectory(join(checkout, "project"))).toEqual([]);
});

test("a cluster that is among the user's files already starts, and names what git would still take", () => {
  write("project", ["notes", ...clusterFiles]);
  expect(prepareDataDirectory(join(checkout, "project"))).toEqual([expect.stringContaining("ignore kubeconfig")]);
  expect(filesToAdd()).toEqual(["project/cluster.json", "project/kubeconfig", "project/notes"]);
});
