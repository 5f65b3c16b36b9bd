// Test clusters at length: resets after generated changes and under real clients, the commands, the ways in which a
// runner or a cluster can die, and a saved history in the browser.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { KubeConfig, type KubernetesListObject, type KubernetesObject, makeInformer } from "@kubernetes/client-node";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { createSelfSigned } from "@keelson/adapters/self-signed";
import { fieldAt, type JsonObject, listAt, objectsAt, textAt } from "@keelson/api";
import { createPrng } from "@keelson/base";
import type { ApiTransport } from "@keelson/control";
import { connectCluster, startCluster, type TestCluster } from "@keelson/test-cluster";
import { chromiumPath, launchBrowser, screenshot } from "./browser.ts";
import { cliMain, eventually, keelson, onPath, runCommand, spawnKeelson, temporaryDirectory } from "./local-cluster.ts";
import {
  apiOf,
  collectionsOf,
  definitionOf,
  definitions,
  deploymentOf,
  objectsIn,
  serviceOf,
  webhookOf,
  webhooks,
} from "./test-cluster/objects.ts";
import { changeAtRandom, changeNames } from "./test-cluster/random-changes.ts";
import { pidsOf, remainsOf, startRunner } from "./test-cluster/runner.ts";
import { followChanges, versionsOf } from "./test-cluster/watcher.ts";

const home = temporaryDirectory("test-clusters");
const shop = "/api/v1/namespaces/shop";
const widgets = "/apis/example.com/v1/namespaces/shop/widgets";
const longMs = 900_000;
const until = (what: string, holds: () => Promise<boolean> | boolean) => eventually(what, async () => holds(), 120_000);

afterAll(() => rmSync(home, { recursive: true, force: true }));

async function rollOut(api: ApiTransport, namespace: string, name: string, replicas: number): Promise<void> {
  const path = `/apis/apps/v1/namespaces/${namespace}/deployments`;
  await api.call("POST", path, deploymentOf(name, replicas));
  const available = async (): Promise<unknown> =>
    fieldAt(await api.call("GET", `${path}/${name}`), "status", "availableReplicas");
  await until(`the rollout of ${name}`, async () => (await available()) === replicas);
}

/** Returns when the controllers have nothing left to do for them. */
async function createFixtures(api: ApiTransport): Promise<void> {
  const has = (path: string, holds: (object: JsonObject) => boolean) =>
    until(path, async () => holds(await api.call("GET", path)));
  await api.call("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
  await api.call("POST", definitions, definitionOf("Widget"));
  await api.call("POST", `${shop}/resourcequotas`, { metadata: { name: "a" }, spec: { hard: { pods: "6" } } });
  await api.call("POST", `${shop}/configmaps`, { metadata: { name: "a", finalizers: ["example.com/never"] } });
  await has(widgets, () => true);
  await has("/apis/apiregistration.k8s.io/v1/apiservices/v1.example.com", () => true);
  await api.call("POST", widgets, { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "a" } });
  await rollOut(api, "shop", "a", 2);
  await api.call("POST", `${shop}/services`, serviceOf("a", { clusterIP: "10.96.0.50", nodePort: 30_050 }));
  await has(`${shop}/resourcequotas/a`, (quota) => textAt(quota, "status", "used", "pods") === "2");
  await has(
    `${shop}/endpoints/a`,
    (endpoints) => objectsAt(objectsAt(endpoints, "subsets")[0], "addresses").length === 2,
  );
  await has("/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices", (list) => listAt(list, "items").length === 1);
}

describe("a cluster with fixtures", { timeout: longMs }, () => {
  let cluster: TestCluster;
  let api: ApiTransport;

  beforeAll(async () => {
    cluster = await startCluster();
    api = apiOf(cluster);
    await createFixtures(api);
    await cluster.tag("fixtures");
  }, longMs);

  afterAll(async () => {
    api.close();
    await cluster.stop();
  });

  test("after random changes a reset restores every object, and watches and informers follow", async () => {
    const seed = process.env["KEELSON_SEED"] ?? "1";
    const prng = createPrng(seed);
    const watched = ["/api/v1/pods", "/api/v1/configmaps", "/api/v1/namespaces", "/api/v1/services", definitions];
    const watchers = await Promise.all(watched.map((path) => followChanges(api, path)));
    const config = new KubeConfig();
    config.loadFromFile(cluster.kubeconfig);
    const informers = watched.map((path) => {
      const list = async () => (await api.call("GET", path)) as unknown as KubernetesListObject<KubernetesObject>;
      return { path, informer: makeInformer(config, path, list) };
    });
    for (const { informer } of informers) await informer.start();
    onTestFinished(async () => void (await Promise.all(informers.map(({ informer }) => informer.stop()))));
    // A definition may be gone at any moment, so custom resources are read from the history.
    const builtIn = (await collectionsOf(api)).filter((path) => !path.includes("example.com"));
    const stateAt = async (revision: number) => {
      const all = await api.call("GET", `/apis/history.keelson.io/v1/states?until=${revision}&limit=1000`);
      const custom = listAt(all, "items").filter((item) => textAt(item, "ref", "group") === "example.com");
      return [
        await objectsIn(api, builtIn, revision),
        JSON.stringify(custom).replaceAll(/"resourceVersion":"\d+",?/g, ""),
      ];
    };
    const tags = [{ name: "base", state: await stateAt((await cluster.tag("base")).revision) }];
    const accepted = new Set<string | undefined>();
    for (let round = 0; round < 40; round++) {
      for (let left = prng.below(40); left > 0; left--) accepted.add(await changeAtRandom(api, prng));
      const name = `round-${round}`;
      if (prng.chance(0.2)) tags.push({ name, state: await stateAt((await cluster.tag(name)).revision) });
      const tag = prng.chance(0.6) ? (tags[0] ?? prng.pick(tags)) : prng.pick(tags);
      // Clients go on writing during the reset.
      const racing = Array.from({ length: prng.below(4) }, () => changeAtRandom(api, prng));
      const { revision } = await cluster.reset(tag.name);
      await Promise.all(racing);
      expect(await stateAt(revision), `seed ${seed}, round ${round}`).toEqual(tag.state);
    }
    await cluster.reset("fixtures");
    expect(changeNames.filter((change) => !accepted.has(change))).toEqual([]);
    for (const watcher of watchers) await watcher.untilEqualToList();
    expect(watchers.flatMap(({ problems }) => problems)).toEqual([]);
    for (const { path, informer } of informers) {
      const listed = async (): Promise<string> => versionsOf(listAt(await api.call("GET", path), "items"));
      await until(
        `the informer of ${path}`,
        async () => (await listed()) === versionsOf(informer.list() as unknown as JsonObject[]),
      );
    }
  });

  test("the controllers leave the restored objects alone, whatever they were doing", async () => {
    const prng = createPrng(process.env["KEELSON_SEED"] ?? "2");
    const { revision } = await cluster.reset("fixtures");
    const collections = (await collectionsOf(api)).filter((path) => !/\/(events|leases)$/.test(path));
    const tagged = await objectsIn(api, collections, revision);
    for (let round = 0; round < 12; round++) {
      for (let left = 25; left > 0; left--) await changeAtRandom(api, prng);
      await cluster.reset("fixtures");
      // This passes through the queues of controllers, scheduler and node, behind the restored objects.
      await rollOut(api, "default", "canary", 1);
      const now = Object.entries(await objectsIn(api, collections)).filter(([name]) => !name.includes("/canary"));
      expect(Object.fromEntries(now), `round ${round}`).toEqual(tagged);
    }
  });

  test("cluster IPs, node ports and quota are as at the tag", async () => {
    await cluster.reset("fixtures");
    const create = async (name: string, addresses: object): Promise<number> =>
      (await api.send("POST", `${shop}/services`, serviceOf(name, addresses))).code;
    await api.call("DELETE", `${shop}/services/a`);
    expect(await create("b", { clusterIP: "10.96.0.51", nodePort: 30_051 })).toBe(201);
    await rollOut(api, "shop", "b", 4);
    await cluster.reset("fixtures");
    expect([await create("c", { clusterIP: "10.96.0.50" }), await create("c", { nodePort: 30_050 })]).toEqual([
      422, 422,
    ]);
    expect(await create("c", { clusterIP: "10.96.0.51", nodePort: 30_051 })).toBe(201);
    await rollOut(api, "shop", "c", 4);
    const pod = { metadata: { name: "over" }, spec: { containers: [{ name: "a", image: "a" }] } };
    expect(textAt((await api.send("POST", `${shop}/pods`, pod)).body, "message")).toContain("exceeded quota");
  });

  test("a reset does not wait for a webhook, and what waited for it is not written afterwards", async () => {
    await cluster.reset("fixtures");
    const { certificate: cert, key } = createSelfSigned({
      organization: "hook",
      hosts: ["127.0.0.1"],
      validMs: 86_400_000,
    });
    const held: (() => void)[] = [];
    const hook = createServer({ cert, key }, (request, response) => {
      void Array.fromAsync(request).then((pieces) => {
        const uid = textAt(JSON.parse(pieces.join("")), "request", "uid");
        const review = { apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview", response: { uid, allowed: true } };
        held.push(() => response.setHeader("content-type", "application/json").end(JSON.stringify(review)));
      });
    }).listen(0, "127.0.0.1");
    onTestFinished(() => hook.close().closeAllConnections());
    await once(hook, "listening");
    const url = `https://127.0.0.1:${(hook.address() as AddressInfo).port}`;
    await api.call("POST", webhooks, webhookOf("slow", { url, caBundle: btoa(cert) }, ["secrets", "replicasets"]));
    await api.call("POST", "/apis/apps/v1/namespaces/shop/deployments", deploymentOf("late", 1));
    const late = api.send("POST", `${shop}/secrets`, { metadata: { name: "late" } });
    await until("the user's and the controller's request", () => held.length === 2);
    const { revision } = await cluster.reset("fixtures");
    for (const release of held) release();
    expect(textAt((await late).body, "message")).toContain("the test cluster was reset during the request");
    await rollOut(api, "default", "canary", 1);
    const records = await api.call("GET", `/apis/history.keelson.io/v1/records?since=${revision}&namespace=shop`);
    expect(listAt(records, "items").map((record) => fieldAt(record, "ref"))).toEqual([]);
  });

  test("a watch of custom resources gets their deletion before that of their definition ends it", async () => {
    await cluster.reset("fixtures");
    const watcher = await followChanges(api, widgets);
    await cluster.reset();
    await until("the end of the watch", () => watcher.problems.length > 0);
    expect(watcher.changes).toEqual(["DELETED a"]);
    expect((await api.send("GET", widgets)).code).toBe(404);
  });

  test.skipIf(!onPath("kubectl"))("kubectl resets the cluster, and watches it happen", async () => {
    await cluster.reset("fixtures");
    const flags = [`--kubeconfig=${cluster.kubeconfig}`, `--cache-dir=${join(home, "cache")}`, "--namespace=shop"];
    const watch = spawn("kubectl", [...flags, "get", "configmaps", "--watch", "--output-watch-events", "--no-headers"]);
    onTestFinished(() => void watch.kill());
    const lines: string[] = [];
    createInterface(watch.stdout).on("line", (line) => lines.push(line.split(/\s+/, 2).join(" ")));
    await until("the list", () => lines.length === 2);
    await runCommand("kubectl", [...flags, "create", "configmap", "new"]);
    const reset = await runCommand("kubectl", [
      ...flags,
      "create",
      "--raw=/test-cluster/reset?name=fixtures",
      "-f",
      "/dev/null",
    ]);
    expect(reset).toMatchObject({ code: 0, out: expect.stringContaining('"writes"') as string });
    await until("the events", () => lines.length === 4);
    expect(lines.slice(2)).toEqual(["ADDED new", "DELETED new"]);
  });

  test.skipIf(chromiumPath() === undefined)("the dashboard shows a saved history, without actions", async () => {
    await cluster.reset("fixtures");
    await rollOut(api, "shop", "web", 2);
    const dashboard = spawnKeelson([
      "dashboard",
      "--json",
      `--file=${await cluster.saveHistory(join(home, "saved.gz"))}`,
    ]);
    onTestFinished(() => void dashboard.kill());
    const url = textAt(JSON.parse(await firstLineOf(dashboard)), "url");
    const browser = await launchBrowser(home);
    onTestFinished(browser.close);
    const page = await browser.open(url);
    for (const [view, text] of [
      ["Changes", "deployment/web"],
      ["Timeline", "web"],
    ] as const) {
      await page.getByRole("link", { name: view }).first().click();
      await page.getByRole("main").getByText(text).first().waitFor();
      await screenshot(page, `saved-${view}`);
      expect(await page.getByRole("button", { name: /undo/i }).count()).toBe(0);
    }
    await page.getByRole("button", { name: "End", exact: true }).waitFor();
    expect(browser.errors).toEqual([]);
  });
});

describe("nothing is left", { timeout: longMs }, () => {
  test.each(["runner", "host", "host's group", "runner and host"])("after SIGKILL of the %s", async (victim) => {
    const runner = await startRunner({ controllers: false });
    onTestFinished(() => void runner.process.kill("SIGKILL"));
    const remains = remainsOf(runner.cluster);
    const [host = NaN] = pidsOf(runner.cluster);
    const pids: Record<string, number> = { runner: Number(runner.process.pid), host, "host's group": -host };
    expect(remains()).toHaveLength(3);
    for (const name of victim.split(" and ").toReversed()) process.kill(pids[name] ?? NaN, "SIGKILL");
    await until("the cluster's end", () => remains().length === 0);
  });

  test("after a start that fails", async () => {
    const env = { TMPDIR: temporaryDirectory("root") };
    onTestFinished(() => rmSync(env.TMPDIR, { recursive: true }));
    const ran = await runCommand(
      process.execPath,
      [cliMain, "test-cluster", "start", "--apiserver-arg=--typo=a,b"],
      env,
    );
    expect(ran).toMatchObject({ code: 1, out: "", err: expect.stringContaining("unknown flag: --typo") as string });
    expect(readdirSync(env.TMPDIR)).toEqual([]);
  });

  test("of a cluster in the background when its owner is killed", async () => {
    const owner = spawn("cat");
    onTestFinished(() => void owner.kill("SIGKILL"));
    const { out } = await keelson("test-cluster", "start", "--no-controllers", `--owner=${owner.pid}`);
    const remains = remainsOf(connectCluster(out.trim()));
    expect(remains()).toHaveLength(3);
    owner.kill("SIGKILL");
    await until("the cluster's end", () => remains().length === 0);
  });
});

describe("the commands", { timeout: longMs }, () => {
  test("start, kubeconfig, tag, reset, save and stop", async () => {
    const started = await keelson("test-cluster", "start", "--no-controllers", `--owner=${process.pid}`);
    const cluster = connectCluster(started.out.trim());
    const remains = remainsOf(cluster);
    const run = (...args: string[]) => keelson("test-cluster", ...args, `--kubeconfig=${cluster.kubeconfig}`);
    const api = apiOf(cluster);
    onTestFinished(() => api.close());
    expect((await run("kubeconfig")).out).toContain(cluster.token);
    expect((await run("tag", "empty")).out).toMatch(/^empty is revision \d+\n$/);
    await api.call("POST", "/api/v1/namespaces/default/configmaps", { metadata: { name: "made" } });
    const saved = await run("save", join(home, "deep/cli.jsonl.gz"));
    expect(saved).toMatchObject({ code: 0, err: "" });
    const file = saved.out.trim();
    expect((await keelson("log", `--file=${file}`)).out).toContain("configmap/made");
    expect((await run("reset", "empty")).out).toMatch(/with 1 write\n$/);
    expect(await run("stop")).toEqual({ code: 0, out: "", err: "" });
    expect(await run("reset")).toMatchObject({ code: 1, err: expect.stringContaining("not-running") as string });
    await until("the cluster's end", () => remains().length === 0);
  });

  test("run passes the arguments and the exit code on, and saves the history only of a failure", async () => {
    const runs = ["0", "7"].map(async (code) => {
      const file = join(home, `run-${code}.jsonl.gz`);
      const script = ["sh", "-c", 'echo "$KUBECONFIG $2 $3"; exit $1', "sh", code, "--help", "-ojson"];
      const ran = await keelson("test-cluster", "run", "--no-controllers", "--history", file, "--", ...script);
      const [kubeconfig = "", ...words] = ran.out.trim().split(" ");
      return [ran.code, words, existsSync(file), existsSync(kubeconfig)];
    });
    expect(await Promise.all(runs)).toEqual([
      [0, ["--help", "-ojson"], false, false],
      [7, ["--help", "-ojson"], true, false],
    ]);
  });
});

async function firstLineOf({ stdout }: ChildProcess): Promise<string> {
  const [line] = (await once(createInterface(stdout as NodeJS.ReadableStream), "line")) as [string];
  return line;
}
