// Proves that only a holder of the cluster's keys can announce a generation, since that stops control planes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { must } from "@keelson/base";
import type { ClusterSettings } from "@keelson/lifecycle";
import { afterAll, expect, test } from "vitest";
import { machineFiles } from "../files.ts";
import { ensureShared } from "../pki/shared-keys.ts";
import { isAuthentic, signGeneration, verifyingKeys } from "./generation-record.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-generation-"));
afterAll(() => rmSync(folder, { recursive: true }));
const restored = { id: "cluster", storeToken: "second", generation: 7 } as ClusterSettings;

async function machine(name: string) {
  const files = machineFiles(join(folder, name));
  await ensureShared(files);
  return files;
}

test("a record is authentic only as it was signed, and only in its cluster", async () => {
  const [own, other] = [await machine("own"), await machine("other")];
  const record = must(signGeneration(own, restored), "a record");
  const keys = verifyingKeys(own);
  expect(isAuthentic(record, keys)).toBe(true);
  expect(isAuthentic(record, verifyingKeys(other))).toBe(false);
  for (const change of [
    { number: 8 },
    { token: "third" },
    { cluster: "another" },
    { signature: "" },
    { signature: "AAAA" },
  ])
    expect(isAuthentic({ ...record, ...change }, keys)).toBe(false);
});

test("with an external CA the service-account key signs", async () => {
  const files = await machine("external");
  rmSync(files.pki("ca.key"));
  expect(isAuthentic(must(signGeneration(files, restored), "a record"), verifyingKeys(files))).toBe(true);
});
