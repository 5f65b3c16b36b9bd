// Proves that a start reports the forwarding that it has turned on, and no other. Files stand for the kernel's settings.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { watchForwarding } from "./machine-bridge.ts";

test("only a setting that was off and is on is reported", () => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-forwarding-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const before = { changed: "0\n", on: "1\n", off: "0\n" };
  for (const [name, value] of Object.entries(before)) writeFileSync(join(folder, name), value);
  const changes = watchForwarding([...Object.keys(before), "missing"].map((name) => join(folder, name)));
  writeFileSync(join(folder, "changed"), "1\n");
  expect(changes()).toEqual([expect.stringContaining(join(folder, "changed"))]);
});
