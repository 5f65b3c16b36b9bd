// Proves that the folder of `keelson envtest` starts as envtest starts it, with controllers on request, and stops cleanly.
// test/interop/envtest/main.ts runs envtest itself.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Pod, resources } from "@keelson/api";
import { ownModulesFlag } from "@keelson/supervisor";
import { afterAll, expect, test } from "vitest";
import { startEnvironment } from "../interop/envtest/environment.ts";
import { cliMain, eventually, keelson, runCommand, temporaryDirectory } from "./local-cluster.ts";

const scratch = temporaryDirectory("envtest");
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

test("a pod is scheduled and runs, and the programs end with code 0", async () => {
  const assets = join(scratch, "it's $here");
  const written = await runCommand(process.execPath, [ownModulesFlag, cliMain, "envtest", "--dir", assets], {
    PATH: scratch,
  });
  expect(written).toEqual({ code: 0, out: `${assets}\n`, err: expect.stringContaining("kubectl is not on PATH") });
  const { client, stop } = await startEnvironment(assets, { env: { KEELSON_ENVTEST_CONTROLLERS: "all" } });
  try {
    expect(await client.get(resources.nodes, "node-1")).toMatchObject({ ok: true });
    const metadata = { namespace: "default", name: "a" };
    const pod: Pod = { apiVersion: "v1", kind: "Pod", metadata, spec: { containers: [{ name: "c", image: "i" }] } };
    expect(await client.create(resources.pods, pod)).toMatchObject({ ok: true });
    await eventually("a running pod", async () => {
      const found = await client.get(resources.pods, "default/a");
      return found.ok && found.object.status?.phase === "Running";
    });
  } finally {
    expect(await stop()).toEqual([0, 0]);
  }
});

test("another etcd in the folder is not replaced", async () => {
  const assets = join(scratch, "upstream");
  mkdirSync(assets);
  writeFileSync(join(assets, "etcd"), "a real program");
  const refused = await keelson("envtest", "--dir", assets);
  expect(refused).toMatchObject({
    code: 1,
    out: "",
    err: expect.stringContaining("was not written by keelson envtest"),
  });
  expect(readFileSync(join(assets, "etcd"), "utf8")).toBe("a real program");
});
