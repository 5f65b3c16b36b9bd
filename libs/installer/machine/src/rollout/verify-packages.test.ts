// Proves that only a package of Keelson that the checksums list is accepted, in whichever way that list is encoded.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findProgram } from "@keelson/supervisor";
import { afterAll, describe, expect, test } from "vitest";
import { digestOf } from "./signed-requests.ts";
import { verifyPackages } from "./verify-packages.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-packages-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function build(name: string, version: string, architecture: string): string {
  const tree = join(folder, `${name}_${version}_${architecture}`);
  mkdirSync(join(tree, "DEBIAN"), { recursive: true, mode: 0o755 });
  const control = `Package: ${name}\nVersion: ${version}\nArchitecture: ${architecture}\nMaintainer: test\nDescription: test\n`;
  writeFileSync(join(tree, "DEBIAN/control"), control);
  execFileSync("dpkg-deb", ["--nocheck", "-Znone", "--build", tree, `${tree}.deb`], { stdio: "ignore" });
  return `${tree}.deb`;
}

function list(paths: readonly string[], encode: (text: string) => string | Buffer = (text) => text): void {
  const lines = paths.map((path) => `${digestOf(readFileSync(path))}  ${path}\n`);
  writeFileSync(join(folder, "SHA256SUMS"), encode(lines.join("")));
}

describe.skipIf(findProgram("dpkg-deb") === undefined)("packages (needs dpkg-deb)", () => {
  test("one for each architecture is accepted, also with checksums from Windows", async () => {
    const paths = [build("keelson", "1.0.0", "amd64"), build("keelson", "1.0.0", "arm64")];
    list(paths, (text) => Buffer.from(`\ufeff${text.toUpperCase().replaceAll("\n", "\r\n")}`, "utf16le"));
    expect(await verifyPackages(paths, undefined)).toMatchObject([
      { version: "1.0.0", architecture: "amd64" },
      { version: "1.0.0", architecture: "arm64" },
    ]);
  });

  test("anything else is rejected with its cause", async () => {
    const [good, later] = [build("keelson", "1.0.0", "amd64"), build("keelson", "2.0.0", "arm64")];
    const other = build("other", "1.0.0", "amd64");
    list([good, later, other]);
    await expect(verifyPackages([other], undefined)).rejects.toThrow("not a Debian package of Keelson");
    await expect(verifyPackages([good, later], undefined)).rejects.toThrow("different versions");
    await expect(verifyPackages([good, good], undefined)).rejects.toThrow("both for amd64");
    await expect(verifyPackages([good], join(folder, "missing"))).rejects.toThrow("--checksums");
    await expect(verifyPackages([folder], undefined)).rejects.toThrow("not a file");
    writeFileSync(good, "\n", { flag: "a" });
    await expect(verifyPackages([good], undefined)).rejects.toThrow("does not list the SHA-256");
  });
});
