// Proves when `keelson status` shows the local processes, and when all machines through a kubeconfig.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { statusKubeconfigs } from "./running.ts";

const home = mkdtempSync(join(tmpdir(), "keelson-status-"));
afterAll(() => rmSync(home, { recursive: true }));
const [config = "", admin = "", machine = "", none = ""] = [
  ".kube/config",
  "etc/kubernetes/admin.conf",
  "var/lib/keelson",
  "none",
].map((path) => join(home, path));
for (const path of [config, admin, join(machine, "data")]) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, "");
}

function choose(
  dataDir: string,
  flags: readonly string[],
  env: Record<string, string> = { HOME: home },
): readonly string[] {
  return statusKubeconfigs({ all: flags.includes("all"), kubeconfig: "named", dataDir, given: new Set(flags) }, env);
}

test("a local cluster or machine comes before any kubeconfig", () => {
  expect([choose(machine, []), choose(none, ["data-dir"]), choose(none, [], { HOME: none })]).toEqual([[], [], []]);
});

test("otherwise the flag, the control plane's own, KUBECONFIG, then ~/.kube/config", () => {
  expect(choose(machine, ["kubeconfig"])).toEqual(["named"]);
  expect(choose(machine, ["all"])).toEqual([admin]);
  expect(choose(none, [], { HOME: home, KUBECONFIG: `${none}:${admin}` })).toEqual([admin]);
  expect(choose(none, [])).toEqual([config]);
});

test("flags that cannot have their effect are rejected", () => {
  expect(() => choose(none, ["all"], { HOME: none })).toThrow("--all needs");
  expect(() => choose(none, ["all", "data-dir"])).toThrow("not that of a control plane");
  expect(() => choose(none, ["kubeconfig", "data-dir"])).toThrow("give one of them");
});
