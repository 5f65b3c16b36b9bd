// Proves that the modules outside the bundles load from an installed copy, which has only the files that we choose.
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { architectureHere } from "@keelson/images";
import { loadedByRequire, unbundled } from "@keelson/supervisor/packaging";
import { moduleFiles } from "./installed-files.ts";

test("each module outside the bundles finds all that it needs, also its peer dependencies", () => {
  const copy = mkdtempSync(join(tmpdir(), "keelson-modules-"));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  for (const { path, source } of moduleFiles(architectureHere())) cpSync(source, join(copy, path));
  const names = [...unbundled, ...loadedByRequire];
  const script = `JSON.stringify(${JSON.stringify(names)}.filter((name) => Object.keys(require(name)).length > 0))`;
  const loaded = execFileSync(process.execPath, ["-p", script], { cwd: copy, env: {}, encoding: "utf8" });
  expect(JSON.parse(loaded)).toEqual(names);
}, 60_000);
