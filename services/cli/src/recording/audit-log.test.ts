// Proves that the audit log is followed from its end, through half-written lines, rotation and truncation.
import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { textAt } from "@keelson/api";
import { expect, onTestFinished, test } from "vitest";
import { AuditLog } from "./audit-log.ts";

function logWith(text: string): string {
  const directory = mkdtempSync(join(tmpdir(), "keelson-audit-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "audit.log"), text);
  return join(directory, "audit.log");
}

const line = (auditID: string): string => `${JSON.stringify({ auditID })}\n`;

test("each new event is delivered once", async () => {
  const path = logWith(line("old"));
  const log = await AuditLog.open(path);
  onTestFinished(() => log.close());
  const ids: string[] = [];
  const poll = (): Promise<void> => log.poll((event) => void ids.push(textAt(event, "auditID")));
  appendFileSync(path, line("first") + line("split").slice(0, 5));
  await poll();
  appendFileSync(path, line("split").slice(5) + line("last of its file"));
  renameSync(path, `${path}.1`);
  await poll();
  writeFileSync(path, line("after the rotation"));
  await poll();
  writeFileSync(path, line("cut"));
  await poll();
  expect(ids).toEqual(["first", "split", "last of its file", "after the rotation", "cut"]);
});

test("a log in the legacy format is rejected", async () => {
  await expect(AuditLog.open(logWith('2026-01-31T12:00:00Z AUDIT: id="1"\n'))).rejects.toThrow("one JSON event");
});
