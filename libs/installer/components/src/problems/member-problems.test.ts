// A member's repair is a problem for a while, and its failing disk until an operator intervenes.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ProcessState } from "@keelson/supervisor";
import { afterAll, expect, test } from "vitest";
import { repairShownMs } from "./limits.ts";
import { memberProblems } from "./member-problems.ts";

const directory = mkdtempSync(join(tmpdir(), "keelson-repairs-"));
afterAll(() => rmSync(directory, { recursive: true }));

const nowMs = 1_000_000_000;
const state = { name: "store", kind: "store", logFile: "store.log" } as ProcessState;
const repairedAt = (atMs: number): object => ({ repairs: [{ kind: "value", cause: "a checksum", atMs }] });

test.for<readonly [string, ...string[]]>([
  [JSON.stringify(repairedAt(nowMs - 1_000)), "StoreRepair"],
  [JSON.stringify(repairedAt(nowMs - repairShownMs - 1))],
  [JSON.stringify({ ...repairedAt(0), isDiskFailing: true }), "DiskFailing"],
  ['{"repairs":[{"kind'],
])("repairs.json with %s", ([text, ...expected]) => {
  writeFileSync(join(directory, "repairs.json"), text);
  expect(memberProblems(state, directory, nowMs).map(({ check }) => check)).toEqual(expected);
});
