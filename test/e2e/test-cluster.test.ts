// One test cluster, as a suite uses it: a reset under a watch, a failure's history, and a killed runner.
// test-cluster-long.test.ts has the generated cases and the commands.
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { listAt } from "@keelson/api";
import type { ApiTransport } from "@keelson/control";
import { readExport } from "../../services/cli/src/history/export-file.ts";
import { eventually, temporaryDirectory } from "./local-cluster.ts";
import { apiOf, deploymentOf, objectsIn, serviceOf, webhookOf, webhooks } from "./test-cluster/objects.ts";
import { remainsOf, type Runner, startRunner } from "./test-cluster/runner.ts";
import { followChanges } from "./test-cluster/watcher.ts";

const maps = "/api/v1/namespaces/default/configmaps";
const services = "/api/v1/namespaces/default/services";
let runner: Runner;
let api: ApiTransport;

beforeAll(async () => {
  runner = await startRunner();
  api = apiOf(runner.cluster);
});

afterAll(() => {
  api.close();
  runner.process.kill("SIGKILL");
});

test("a reset restores the tag past finalizers and webhooks, as changes that a watch sees", async () => {
  const { cluster } = runner;
  const collections = [maps, services, webhooks, "/api/v1/namespaces"];
  await api.call("POST", maps, { metadata: { name: "changed" }, data: { a: "1" } });
  await api.call("POST", maps, { metadata: { name: "going", finalizers: ["example.com/never"] } });
  await api.call("POST", services, serviceOf("kept", { nodePort: 30_001 }));
  const tagged = await objectsIn(api, collections, (await cluster.tag("fixtures")).revision);
  await api.call("PATCH", `${maps}/changed`, { data: { a: "2" } });
  await api.call("DELETE", `${maps}/going`);
  await api.call("POST", maps, { metadata: { name: "new", finalizers: ["example.com/never"] } });
  await api.call("DELETE", `${services}/kept`);
  await api.call("POST", services, serviceOf("new", { nodePort: 30_002 }));
  await api.call(
    "POST",
    webhooks,
    webhookOf("down", { service: { namespace: "default", name: "none" } }, ["configmaps"]),
  );
  const watcher = await followChanges(api, maps);

  const { revision } = await cluster.reset("fixtures");

  expect(await objectsIn(api, collections, revision)).toEqual(tagged);
  await watcher.untilEqualToList();
  expect(watcher.changes.toSorted()).toEqual(["ADDED going", "DELETED going", "DELETED new", "MODIFIED changed"]);
  expect(watcher.problems).toEqual([]);
  expect((await api.send("POST", services, serviceOf("other", { nodePort: 30_001 }))).code).toBe(422);
  expect((await api.send("POST", services, serviceOf("other", { nodePort: 30_002 }))).code).toBe(201);
});

test("controllers, scheduler and node work after a reset", async () => {
  await runner.cluster.reset();
  await api.call("POST", "/apis/apps/v1/namespaces/default/deployments", deploymentOf("web", 2));
  const running = "/api/v1/pods?fieldSelector=status.phase=Running";
  await expect(
    eventually("two running pods", async () => listAt(await api.call("GET", running), "items").length === 2, 100_000),
  ).resolves.toBe(true);
});

test("bad requests are rejected, and change nothing", async () => {
  await expect(runner.cluster.reset("typo")).rejects.toThrow('there is no tag "typo"');
  await expect(runner.cluster.tag("start")).rejects.toThrow("the tag start exists already");
  for (const headers of [{ authorization: "Bearer other" }, { "impersonate-user": "alice" }])
    expect((await api.send("POST", "/test-cluster/reset", undefined, headers)).code).toBe(403);
  expect((await api.send("GET", "/test-cluster/reset")).code).toBe(405);
  expect((await api.send("POST", "/test-cluster/reset?tag=fixtures")).code).toBe(400);
  expect((await api.send("GET", "/apis/apps/v1/namespaces/default/deployments/web")).code).toBe(200);
});

test("only a failed test leaves a history, which starts at the last reset", async () => {
  const directory = temporaryDirectory("histories");
  vi.stubEnv("KEELSON_HISTORY_DIR", directory);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });
  const { cluster } = runner;
  await cluster.saveIfFailed({ task: { name: "passes", result: { state: "pass" } } });
  await cluster.saveIfFailed({ name: "passes", passed: true });
  await cluster.saveIfFailed({ task: { name: "../fails: badly", result: { state: "fail" } } });
  const file = `fails-badly-${cluster.pid}.jsonl.gz`;
  expect(readdirSync(directory)).toEqual([file]);
  const names = (await readExport(join(directory, file))).records.map(({ ref }) => `${ref.resource}/${ref.name}`);
  expect(names).toContain("deployments/web");
  expect(names).not.toContain("configmaps/changed");
});

test("nothing outlives a runner whose process group is killed", async () => {
  const remains = remainsOf(runner.cluster);
  expect(remains()).toHaveLength(3);
  process.kill(-Number(runner.process.pid), "SIGKILL");
  await eventually("the cluster's end", async () => remains().length === 0, 100_000);
});
