// Proves that end-to-end tests run the bundles, that what the bundles load on demand works, and that `ps` names the processes.
import { readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import type { ClusterReport } from "@keelson/supervisor";
import { expect, test } from "vitest";
import { type BundleRecord, bundles, root } from "../../libs/installer/supervisor/src/own-modules/bundles.ts";
import { loadLateModules } from "./late-modules.ts";
import { cliMain, keelson, onPath, runCommand, temporaryDirectory } from "./local-cluster.ts";
import { storeMain } from "../harness/store-members.ts";

test("a program that a test starts by the path of its source runs from its bundle", async () => {
  const { code, err } = await runCommand(process.execPath, [storeMain, "--version"], { NODE_DEBUG: "esm" });
  expect(code).toBe(0);
  expect(/\/programs-[^/]+\/store\.mjs/.test(err)).toBe(true);
});

/** The CLI's output, and the files of its bundle that it has loaded. */
async function cliRun(...args: string[]): Promise<{ readonly out: string; readonly files: ReadonlySet<string> }> {
  const { out, err } = await runCommand(process.execPath, [cliMain, ...args], { NODE_DEBUG: "esm" });
  return { out, files: new Set(err.match(/\/programs-[^/]+\/[\w-]+\.mjs/g)?.map((path) => basename(path))) };
}

test("a command's help loads one file more than --version, and is the text that the command has", async () => {
  const version = await cliRun("--version");
  expect(version.files).toContain("cli.mjs");
  for (const name of ["up", "plan", "store import", "chaos"]) {
    const quick = await cliRun(...name.split(" "), "--help");
    const loaded = await cliRun(...name.split(" "), "--help", "--json");
    expect(
      [...quick.files].filter((file) => !version.files.has(file)),
      name,
    ).toHaveLength(1);
    expect(quick.out, name).toContain(`keelson ${name}`);
    expect(quick.out, name).toBe(loaded.out);
  }
});

// That would load undici, which holds megabytes for the life of the process. `@keelson/adapters/node-http` avoids it.
test.each(["store", "apiserver", "scheduler", "controller-manager", "kubelet", "hollow"])(
  "no source of %s imports a value from node:http",
  (program) => {
    const { sources } = JSON.parse(readFileSync(join(bundles, `${program}.json`), "utf8")) as BundleRecord;
    const importsHttp = (path: string): boolean =>
      /^import \{[^}]*\} from "node:http";/m.test(readFileSync(join(root, path), "utf8"));
    expect(sources.map(([path]) => path).filter(importsHttp)).toEqual([]);
  },
);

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
