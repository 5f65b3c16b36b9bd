// Proves that installing a program for a cluster or a test neither starts nor enables its Debian service, with stand-ins for
// apt-get and systemctl that only write down their calls.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repository } from "../../static/docs/documents.ts";

/** The calls that installing nats-server makes, on a machine that has its unit already or not. */
function calls(hasUnit: boolean): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), "keelson-apt-"));
  try {
    const program = (name: string, end: string): void =>
      writeFileSync(join(folder, name), `#!/bin/sh\necho "${name} $*" >>"${folder}/calls"\n${end}\n`, { mode: 0o755 });
    program("apt-get", "");
    program("systemctl", `[ "$1" != cat ] || exit ${hasUnit ? 0 : 1}`);
    const script = 'require("./deploy/bootstrap/toolchain.cjs").ensureTool("missing-program", "nats-server")';
    execFileSync(process.execPath, ["-e", script], { cwd: repository, env: { PATH: folder }, stdio: "ignore" });
    return readFileSync(join(folder, "calls"), "utf8").trimEnd().split("\n").slice(1);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const install = "apt-get install -y --no-install-recommends nats-server";
const isRoot = process.getuid?.() === 0;

test.runIf(isRoot)("a new service is masked during the installation and disabled afterwards (needs root)", () => {
  expect(calls(false)).toEqual([
    "systemctl mask --runtime nats-server.service",
    install,
    "systemctl unmask --runtime nats-server.service",
    "systemctl disable nats-server.service",
  ]);
});

test.runIf(isRoot)("a service that was there before is left alone (needs root)", () => {
  expect(calls(true)).toEqual([install]);
});
