// Tests that a machine with incomplete certificates can still be repaired or reset.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type MachineFiles, machineFiles } from "../files.ts";
import { surveyOwnCluster } from "./survey.ts";

function emptyMachine(): MachineFiles {
  const root = mkdtempSync(join(tmpdir(), "keelson-survey-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  return machineFiles(root);
}

test("a machine without certificates finds nothing, and does not warn", async () => {
  const said: string[] = [];
  const found = await surveyOwnCluster(emptyMachine(), [], (text) => said.push(text));
  expect([found.generations, said]).toEqual([[], []]);
});

test("a missing CA certificate becomes a warning that names the file", async () => {
  const files = emptyMachine();
  mkdirSync(files.pki("etcd"), { recursive: true });
  writeFileSync(files.pki("etcd/healthcheck-client.crt"), "");
  const said: string[] = [];
  const found = await surveyOwnCluster(files, [], (text) => said.push(text));
  expect([found.generations, said]).toEqual([[], [expect.stringMatching(/^warning: it is not known .*ca\.crt/)]]);
});
