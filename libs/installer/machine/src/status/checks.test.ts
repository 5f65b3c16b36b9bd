// Proves that each thing that can go bad after installation is reported with its remedy, and a healthy machine with none.
import { expect, test } from "vitest";
import type { ProcessState } from "@keelson/supervisor";
import type { Problem } from "../problem.ts";
import { checkAlarms, checkCrashLoops, checkDisk, checkSkew, checkValidity, type DiskFacts } from "./checks.ts";

const textOf = (problems: readonly Problem[]): string =>
  problems.map(({ check, message, remedy }) => `${check}: ${message}. ${remedy}`).join("\n");

test.each<[Partial<DiskFacts>, RegExp]>([
  [{}, /^$/],
  [{ inodes: { free: 0, all: 0 } }, /^$/],
  [{ bytes: { free: 5e9, all: 1e11 } }, /nearly full.*Free some space/],
  [{ bytes: { free: 4_096, all: 1e11 } }, /of \/data is full/],
  [{ inodes: { free: 0, all: 1e6 } }, /no inodes left[^]*--inodes/],
  [{ isReadOnly: true }, /read-only.*dmesg/],
])("disk %j", (change, expected) => {
  const healthy = {
    path: "/data",
    isReadOnly: false,
    bytes: { free: 5e10, all: 1e11 },
    inodes: { free: 5e5, all: 1e6 },
  };
  expect(textOf(checkDisk({ ...healthy, ...change }))).toMatch(expected);
});

test.each([
  [2031, /^$/],
  [1970, /says 1970-01-01, which is before the cluster's CA[^]*set-ntp/],
  [2034, /certificate has expired \(2032-01-01.*renew it with keelson join/],
  [2050, /CA has expired/],
])("a worker's clock says %d", (year, expected) => {
  const between = (from: number, to: number) => ({ fromMs: Date.UTC(from, 0), toMs: Date.UTC(to, 0) });
  const facts = { nowMs: Date.UTC(year, 0), authorities: [between(2030, 2040)], own: between(2030, 2032) };
  expect(textOf(checkValidity({ ...facts, role: "worker" }, "set-ntp"))).toMatch(expected);
});

test("of machines whose clocks differ, the one that disagrees with most says so", () => {
  const against = (...aheadMs: readonly number[]): string =>
    textOf(
      checkSkew(
        aheadMs.map((ms, i) => ({ host: `cp-${i}`, aheadMs: ms })),
        "set-ntp",
      ),
    );
  expect([against(), against(900), against(0, 1e9)]).toEqual(["", "", ""]);
  expect(against(-1e9, -1e9)).toContain("days behind that of cp-0, cp-1");
  expect(against(30_000)).toContain("over 10 seconds ahead of");
});

test("an alarm is reported once, however many members have it", () => {
  const errors = ["etcdserver: no leader", "memberID:1 alarm:NOSPACE ", "memberID:2 alarm:NOSPACE "];
  expect(checkAlarms(errors)).toMatchObject([{ check: "StoreAlarm", remedy: expect.stringContaining("compaction") }]);
});

test("a crash loop names its log, and the command that takes the operator's flags back", () => {
  const states = [{ name: "dns" }, { name: "kubelet", crashLoop: "exit code 1", journalTag: "keelson-kubelet" }];
  expect(textOf(checkCrashLoops(states as ProcessState[], { kubelet: { port: "22" } }))).toMatch(
    /^CrashLoop: kubelet keeps exiting \(exit code 1\).*journalctl -t keelson-kubelet[^]*--remove-extra-args kubelet.port$/,
  );
});
