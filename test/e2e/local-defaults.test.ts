// Proves that a local cluster with default settings leaks nothing, drops no setting, and neither simulates nor installs
// anything unasked.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findProgram, ownModulesFlag } from "@keelson/supervisor";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import {
  cliMain,
  eventually,
  filesWith,
  keelson,
  type LocalCluster,
  onPath,
  type Ran,
  runCommand,
  startLocalCluster,
  temporaryDirectory,
} from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const checkout = temporaryDirectory("defaults");

afterAll(() => rmSync(checkout, { recursive: true, force: true }));

describe.skipIf(!onPath("kubectl") || !onPath("git"))("a new cluster in a git checkout (needs kubectl and git)", () => {
  const dataDir = join(checkout, "cluster");
  const value = "the-value-of-a-secret";
  let cluster: LocalCluster;

  beforeAll(async () => {
    await runCommand("git", ["init", "--quiet", checkout]);
    const flags = ["--small", "--runtime=hollow", "--port-base=23400", "--extra-args=kubelet.max-pods=77"];
    cluster = await startLocalCluster(flags, dataDir);
  });

  afterAll(() => cluster.down());

  test("git takes nothing from it", async () => {
    expect(await runCommand("git", ["-C", checkout, "status", "--porcelain"])).toMatchObject({ code: 0, out: "" });
  });

  test("no file has the value of a Secret", async () => {
    await cluster.kubectl("create", "secret", "generic", "db", `--from-literal=password=${value}`);
    await cluster.kubectl("create", "configmap", "open", "--from-literal=text=the-text-of-a-config-map");
    const read = await cluster.kubectl("get", "secret", "db", "-o", "jsonpath={.data.password}");
    expect(Buffer.from(read.out, "base64").toString()).toBe(value);
    expect(await filesWith("the-text-of-a-config-map", dataDir)).toContain("store-1");
    expect(await filesWith(value, dataDir)).toBe("");
  });

  test("nor has a file of a fork that serves it", async () => {
    const fork = join(checkout, "fork");
    onTestFinished(async () => void (await keelson("down", "--data-dir", fork)));
    const forked = await keelson("fork", fork, "--show-secrets", "--port-base=23200", "--data-dir", dataDir);
    expect(forked.code, forked.err).toBe(0);
    const read = await cluster.kubectl(`--kubeconfig=${fork}/kubeconfig`, "get", "secret", "db", "-o", "json");
    expect(read.out).toContain(Buffer.from(value).toString("base64"));
    expect(await filesWith(value, fork)).toBe("");
    expect((await runCommand("git", ["-C", checkout, "status", "--porcelain"])).out).toBe("");
  });

  test("kubectl and the log say that a Job's program does not run", async () => {
    const created = await cluster.kubectl("create", "job", "migrate", "--image=app:1", "--", "/no/such/program");
    expect(created.err).toMatch(/^Warning: the Job can become Complete, but no program runs/);
    await cluster.kubectl("wait", "job/migrate", "--for=condition=Complete", "--timeout=60s");
    expect((await cluster.kubectl("logs", "job/migrate")).out).toContain("`program` did not run");
  });

  test("a mistyped extra flag changes nothing, and another keeps the stored ones", async () => {
    await cluster.down();
    const stored = readFileSync(join(dataDir, "cluster.json"), "utf8");
    const mistyped = await keelson("up", "--detach", "--data-dir", dataDir, "--extra-args=kubelet.max-pds=1");
    expect(mistyped).toMatchObject({ code: 1, err: expect.stringContaining("unknown flag: --max-pds") });
    expect(readFileSync(join(dataDir, "cluster.json"), "utf8")).toBe(stored);
    cluster = await startLocalCluster(["--extra-args=kubelet.kube-reserved=cpu=100m"], dataDir);
    const node = await eventually("the node's new status", async () => {
      const { status } = JSON.parse((await cluster.kubectl("get", "node", "node-1", "-o", "json")).out);
      return String(status.allocatable.cpu).endsWith("900m") && (status as { capacity: { pods: string } });
    });
    expect(node.capacity.pods).toBe("77");
    expect((await cluster.kubectl("get", "secret", "db")).code).toBe(0);
  });
});

describe("without a terminal", () => {
  const dataDir = join(checkout, "unasked");
  /** No host has containers for so many nodes. */
  const up = [process.execPath, ownModulesFlag, cliMain, "up", "--detach", "--nodes=50", "--data-dir", dataDir];

  test("containers are not simulated unless a runtime is named", async () => {
    const ran = await runCommand("env", ["-u", "KEELSON_RUNTIME", ...up]);
    expect(ran.code).toBe(1);
    expect(ran.err).toMatch(/no program runs.*pass --runtime hollow/);
    expect(existsSync(dataDir)).toBe(false);
  });

  test.skipIf(whyNoMachine() !== undefined)("apt-get runs only with --install-packages", async () => {
    const programs = join(checkout, "programs");
    const calls = join(programs, "calls");
    mkdirSync(programs);
    for (const name of ["apt-get", "systemctl"])
      writeFileSync(join(programs, name), `#!/bin/sh\necho ${name} "$@" >>${calls}\n`, { mode: 0o755 });
    const withoutNats = `[ -z "$0" ] || mount --bind /dev/null "$0"; exec env -u KEELSON_RUNTIME "$@"`;
    const run = (...flags: readonly string[]): Promise<Ran> =>
      runCommand("unshare", ["--mount", "sh", "-c", withoutNats, findProgram("nats-server") ?? "", ...up, ...flags], {
        PATH: `${programs}:${process.env["PATH"]}`,
      });
    expect((await run()).err).toContain("not installing nats-server; --install-packages does that");
    expect(existsSync(calls)).toBe(false);
    await run("--install-packages");
    expect(readFileSync(calls, "utf8")).toContain("apt-get install -y --no-install-recommends nats-server");
  });
});
