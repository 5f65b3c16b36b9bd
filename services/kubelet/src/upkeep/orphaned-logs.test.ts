// Tests that the logs of pods which the node no longer has are removed, and nothing else.
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeDisk } from "@keelson/adapters";
import { silentTelemetry } from "@keelson/sim";
import { expect, onTestFinished, test } from "vitest";
import { removeOrphanedLogs } from "./orphaned-logs.ts";

test("only the directories of unknown pods go", async () => {
  const logRoot = mkdtempSync(join(tmpdir(), "keelson-pod-logs-"));
  onTestFinished(() => rmSync(logRoot, { recursive: true }));
  for (const name of ["shop_web_u1", "shop_web_u2", "lost+found"])
    mkdirSync(join(logRoot, name, "c"), { recursive: true });
  await removeOrphanedLogs({ disk: createNodeDisk(), logger: silentTelemetry.logger, logRoot }, (uid) => uid === "u2");
  expect(readdirSync(logRoot).sort()).toEqual(["lost+found", "shop_web_u2"]);
});
