// Proves that sha256sum accepts the list after a second package is added and the first one is built again.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { listChecksum } from "./checksums.ts";

test("the list has one current line for each package", () => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-checksums-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [build, name] of ["amd64.deb", "arm64.deb", "amd64.deb"].entries()) {
    writeFileSync(join(folder, name), `build ${build}`);
    listChecksum(join(folder, name));
  }
  const said = execFileSync("sha256sum", ["--check", "--strict", "SHA256SUMS"], { cwd: folder, encoding: "utf8" });
  expect(said).toBe("arm64.deb: OK\namd64.deb: OK\n");
});
