// Proves that `npm pack` makes a package in a checkout without node_modules, under the Node that the system has. Dependencies
// come from npm's cache, which the installation of this checkout has filled.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, rmSync } from "node:fs";
import { delimiter, join } from "node:path";
import { productVersion } from "@keelson/base";
import { expect, test } from "vitest";
import { repository } from "../docs/documents.ts";
import { plainEnvironment } from "../suite/bundled-programs.ts";
import { runCommand, temporaryDirectory } from "./local-cluster.ts";

test("`npm pack` works in a fresh clone", { timeout: 480_000 }, async () => {
  const clone = temporaryDirectory("clone");
  try {
    const list = ["-C", repository, "ls-files", "-z", "--cached", "--others", "--exclude-standard"];
    const files = execFileSync("git", list, { encoding: "utf8" }).split("\0");
    for (const file of files.filter((name) => name !== "" && existsSync(join(repository, name))))
      cpSync(join(repository, file), join(clone, file));
    const systemPath = (process.env["PATH"] ?? "")
      .split(delimiter)
      .filter((folder) => !folder.includes("node_modules"));
    const env = { ...plainEnvironment, PATH: systemPath.join(delimiter), npm_config_offline: "true" };
    const { code, out, err } = await runCommand("env", ["-C", clone, "npm", "pack", "--silent"], env);
    expect(code, err).toBe(0);
    expect(out).toBe(`keelson-${productVersion}.tgz\n`);
    const packed = execFileSync("tar", ["-tzf", join(clone, out.trim())], { encoding: "utf8" }).split("\n");
    expect(packed).toContain("package/dist/programs/store.mjs");
  } finally {
    rmSync(clone, { recursive: true, force: true });
  }
});
