// Proves that clients trust the system's certificate store on macOS and Windows. On Linux, Node.js takes the file in its own
// SSL_CERT_FILE as that store, so a child process with that variable stands in for them.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createCa } from "@keelson/pki";

test("a CA in the store of macOS or Windows is trusted", async () => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-roots-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const store = join(folder, "store.pem");
  writeFileSync(store, (await createCa("company")).certificate);
  const script = `["darwin", "win32", "linux"]
    .filter((platform) => require("./roots.ts").readSystemRoots({}, platform).some((ca) => ca.subject === "CN=company"))
    .join()`;
  const cwd = join(import.meta.dirname, "../../../libs/platform/adapters/src/dial");
  const env = { SSL_CERT_FILE: store, SSL_CERT_DIR: folder };
  expect(execFileSync(process.execPath, ["-p", script], { cwd, env, encoding: "utf8" })).toBe("darwin,win32\n");
});
