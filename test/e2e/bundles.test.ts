// Proves that end-to-end tests run the bundles, that what the bundles load on demand works, and that `ps` names the processes.
import { readFileSync, rmSync } from "node:fs";
import type { ClusterReport } from "@keelson/supervisor";
import { expect, test } from "vitest";
import { bundles } from "../../libs/installer/supervisor/src/own-modules/bundles.ts";
import { loadLateModules } from "./late-modules.ts";
import { keelson, onPath, runCommand, temporaryDirectory } from "./local-cluster.ts";
import { storeMain } from "../harness/store-members.ts";

test("a program that a test starts by the path of its source runs from its bundle", async () => {
  const { code, err } = await runCommand(process.execPath, [storeMain, "--version"], { NODE_DEBUG: "esm" });
  expect(code).toBe(0);
  expect(/\/programs-[^/]+\/store\.mjs/.test(err)).toBe(true);
});

test("every module that is imported on demand loads", async () => {
  expect(await loadLateModules(bundles)).toContain("bcrypt");
});

test.skipIf(!onPath("etcdctl"))(
  "`keelson store up` runs a keelson-store that adds a user with a password",
  async () => {
    const dataDir = temporaryDirectory("bundles");
    try {
      const flags = ["--detach", "--members=1", "--insecure", "--port-base=27600", "--data-dir", dataDir];
      const up = await keelson("store", "up", ...flags);
      expect(up.code, up.err).toBe(0);
      const status = await keelson("status", "--json", "--data-dir", dataDir);
      const { store, processes } = JSON.parse(status.out) as ClusterReport;
      const add = [`--endpoints=${store.endpoints.join(",")}`, "user", "add", "ada", "--new-user-password=pw"];
      expect(await runCommand("etcdctl", add)).toMatchObject({ code: 0, out: "User ada created\n" });
      const pid = processes.find(({ kind }) => kind === "store")?.pid;
      expect(readFileSync(`/proc/${pid}/comm`, "utf8")).toBe("keelson-store\n");
    } finally {
      await keelson("down", "--data-dir", dataDir);
      rmSync(dataDir, { recursive: true, force: true });
    }
  },
);
