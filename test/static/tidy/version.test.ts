// Proves that package.json is the one source of the version: the constant in libs/platform/base and the image tags of the deployment
// files repeat it, and nothing else spells a version out.
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { productVersion } from "@keelson/base";
import { expect, test } from "vitest";
import { isTest, readSources, repository } from "./sources.ts";

const read = (path: string): string => readFileSync(join(repository, path), "utf8");
const versionIn = (manifest: string): string | undefined =>
  (JSON.parse(read(manifest)) as { version?: string }).version;

test("the programs report the version of package.json", () => {
  expect(productVersion).toBe(versionIn("package.json"));
});

test("workspace packages are never published, and have no version of their own", () => {
  const manifests = globSync("{libs/*,services}/*/package.json", { cwd: repository });
  expect(manifests.filter((path) => versionIn(path) !== undefined)).toEqual([]);
});

test("deployment files use the images of this version", () => {
  const tags = globSync("deploy/{compose,kubernetes}/*.yaml", { cwd: repository }).flatMap((path) =>
    [...read(path).matchAll(/keelson\.local\/keelson[a-z-]*:([\w.-]+)/g)].map(([, tag]) => tag),
  );
  expect(new Set(tags)).toEqual(new Set([productVersion]));
});

test("no user agent has a hard-coded version", () => {
  const found = readSources().filter(({ path, text }) => !isTest(path) && /"keelson[a-z-]*\/\d+\.\d+\.\d+"/.test(text));
  expect(found.map(({ path }) => path)).toEqual([]);
});

test("a release is refused when the tag is another version", () => {
  const { status, stderr } = spawnSync("bash", [join(repository, ".ci/release"), "v0.0.1", "/dev/null/release"], {
    encoding: "utf8",
  });
  expect(stderr).toContain(`the tag is v0.0.1, but package.json has version ${productVersion}`);
  expect(status).toBe(1);
});
