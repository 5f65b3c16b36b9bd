// Proves that a cluster keeps its history for the requested time, within a disk limit, and that only the store compacts
// it, not the API servers.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { layoutOf } from "@keelson/supervisor";
import { plannedIdentity, saveIdentity } from "../cluster-file.ts";
import { parseStoreUp, parseUp, type UpParse } from "../options.ts";
import { apiserver, storeMember } from "./control-plane.ts";

function argsOf(part: typeof storeMember, parsed: UpParse): readonly string[] {
  if (!parsed.ok) throw new Error(parsed.problems.join());
  const identity = { format: 1, token: "t", options: parsed.request.cluster } as const;
  const nothing = { natsServer: undefined, otlpEndpoint: undefined, realNodes: undefined };
  return part({ ...nothing, identity, layout: layoutOf("/d") }, 1).args.filter((arg) =>
    /^--[\w-]*(?:compaction|archive|history)/.test(arg),
  );
}

const [hour, day, gibibyte] = [3_600_000, 86_400_000, 1024 ** 3];

function storeArgs(unarchivedMs: number, keptMs: number, bytes: number, secretsMs: number): readonly string[] {
  return [
    `--auto-compaction-retention=${unarchivedMs}ms`,
    `--auto-compaction-bytes=${gibibyte}`,
    "--archive=true",
    `--archive-retention=${keptMs}ms`,
    `--archive-bytes=${bytes}`,
    `--archive-secret-retention=${secretsMs}ms`,
  ];
}

test.each([
  [[], storeArgs(hour, 30 * day, 2 * gibibyte, day)],
  [["--history=2m"], storeArgs(120_000, 120_000, 2 * gibibyte, day)],
  [["--history=0", "--history-size=1gib", "--history-secrets=7d"], storeArgs(hour, 0, gibibyte, 7 * day)],
  [["--history-secrets=10m"], storeArgs(600_000, 30 * day, 2 * gibibyte, 600_000)],
])("up %j", (flags, expected) => {
  expect(argsOf(storeMember, parseUp(flags, {}))).toEqual(expected);
  expect(argsOf(apiserver, parseUp(flags, {}))).toEqual(["--etcd-compaction-interval=0"]);
});

test("a larger archive gets a larger index", () => {
  expect(argsOf(apiserver, parseUp(["--history-size=8Gi"], {}))).toContain(`--history-index-bytes=${2 * gibibyte}`);
});

test.each(["--history-size=2", "--history-size=lots", "--history-size=-1Gi", "--history=-1h", "--history=1w"])(
  "%s is rejected by name",
  (flag) =>
    expect(parseUp([flag], {})).toEqual({ ok: false, problems: [expect.stringContaining(flag.split("=")[0] ?? "")] }),
);

test("a cluster of an earlier release keeps its retention, and that of its Secrets when its history grows", () => {
  const file = join(mkdtempSync(join(tmpdir(), "keelson-history-")), "cluster.json");
  onTestFinished(() => rmSync(dirname(file), { recursive: true }));
  const restarted = (flags: readonly string[]): UpParse => {
    const parsed = parseUp(flags, {});
    if (!parsed.ok) return parsed;
    const { historyBytes: _bytes, historySecretsMs: _secrets, ...earlier } = parsed.request.cluster;
    saveIdentity(file, { format: 1, token: "t", options: { ...earlier, historyMs: 2 * day } });
    return { ok: true, request: { ...parsed.request, cluster: plannedIdentity(file, parsed.request).options } };
  };
  expect(argsOf(storeMember, restarted([]))).toEqual(storeArgs(2 * day, 2 * day, 2 * gibibyte, 2 * day));
  expect(argsOf(storeMember, restarted(["--history=30d"]))).toEqual(storeArgs(hour, 30 * day, 2 * gibibyte, 2 * day));
});

test("a store alone is compacted by those who use it", () => {
  expect(argsOf(storeMember, parseStoreUp([], {}))).toEqual([]);
});
