// Proves that `npm pack` makes a package in a checkout without node_modules, and that a git URL can be installed, under the
// Node that the system has. Dependencies come from npm's cache, which the installation of this checkout has filled.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readFileSync, rmSync } from "node:fs";
import { delimiter, join } from "node:path";
import { productVersion } from "@keelson/base";
import { expect, onTestFinished, test } from "vitest";
import { repository } from "../static/docs/documents.ts";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";
import { runCommand, temporaryDirectory } from "./local-cluster.ts";

const systemPath = (process.env["PATH"] ?? "").split(delimiter).filter((folder) => !folder.includes("node_modules"));
const env = { ...plainEnvironment, PATH: systemPath.join(delimiter), npm_config_offline: "true" };

/** Copies the files of this checkout, with its uncommitted changes, into a folder that is removed after the test. */
function copyOfCheckout(): string {
  const clone = temporaryDirectory("clone");
  onTestFinished(() => rmSync(clone, { recursive: true, force: true }), 60_000);
  const list = ["-C", repository, "ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  const files = execFileSync("git", list, { encoding: "utf8" }).split("\0");
  for (const file of files.filter((name) => name !== "" && existsSync(join(repository, name))))
    cpSync(join(repository, file), join(clone, file), { recursive: true, verbatimSymlinks: true });
  return clone;
}

test("`npm pack` works in a fresh clone, and prints a few lines", { timeout: 480_000 }, async () => {
  const clone = copyOfCheckout();
  const { code, out, err } = await runCommand("env", ["-C", clone, "npm", "pack"], env);
  expect(code, err).toBe(0);
  expect((out + err).split("\n").length, out + err).toBeLessThan(12);
  const packed = execFileSync("tar", ["-tzf", join(clone, `keelson-${productVersion}.tgz`)], { encoding: "utf8" });
  expect(packed.split("\n")).toContain("package/dist/programs/store.mjs");
});

test("the manual's command installs a git URL without warnings", { timeout: 480_000 }, async () => {
  const clone = copyOfCheckout();
  const author = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
  for (const words of [["init"], ["add", "--all"], [...author, "commit", "--message=Copy"]])
    execFileSync("git", ["-C", clone, ...words], { stdio: "ignore" });
  const folder = temporaryDirectory("from-git");
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }), 60_000);
  const page = readFileSync(join(repository, "docs/start/install.md"), "utf8");
  const [line = ""] = /^npm install .*git\+https:.*$/m.exec(page) ?? [];
  const command = line.replace("~/.local", folder).replace(/git\+https:[^)]+/, `git+file://${clone}`);
  const preferCache = { ...env, npm_config_offline: "false", npm_config_prefer_offline: "true" };
  expect(await runCommand("env", ["-C", folder, "sh", "-c", command], preferCache)).toMatchObject({ code: 0, err: "" });
  const said = await runCommand(join(folder, "bin/keelson"), ["--version"], env);
  expect(said).toEqual({ code: 0, out: `keelson ${productVersion}\n`, err: "" });
});
