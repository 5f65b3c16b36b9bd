// A local cluster with simulated containers, its namespace `shop`, and a browser on its dashboard.
import { type ChildProcess } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterAll, afterEach, beforeAll, expect } from "vitest";
import { launchBrowser, screenshot, type TestBrowser } from "./browser.ts";
import { type Kubectl, Tab } from "./dashboard-tab.ts";
import { type LocalCluster, runCommand, spawnKeelson, startLocalCluster, temporaryDirectory } from "./local-cluster.ts";

export type DashboardCluster = {
  readonly home: string;
  cluster: LocalCluster;
  browser: TestBrowser;
  /** Of the administrator. */
  tab: Tab;
  readonly kubectl: Kubectl;
  readonly apply: (...items: readonly object[]) => Promise<string>;
  /** Starts `keelson dashboard` with these flags, and opens it. */
  readonly openDashboard: (...flags: readonly string[]) => Promise<Tab>;
};

export const disabled = "--disable=dns,ingress,metrics";

export function deployment(name: string, spec: object = {}, pod: object = {}): object {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: "app", image: "web:1" }] }, ...pod };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name },
    spec: { replicas: 2, selector: { matchLabels: labels }, template, ...spec },
  };
}

export function definition(version: object): object {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: "widgets.example.com" },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { plural: "widgets", kind: "Widget" },
      versions: [{ name: "v1", served: true, storage: true, schema, ...version }],
    },
  };
}

/** Registers the hooks that start and stop it. */
export function useDashboardCluster(flags: readonly string[]): DashboardCluster {
  const home = temporaryDirectory("dashboard");
  const children: ChildProcess[] = [];
  const kubectl: Kubectl = async (words, input) => {
    const env = { KUBECONFIG: world.cluster.report.kubeconfig ?? "" };
    const { code, out, err } = await runCommand(
      "kubectl",
      ["-n", "shop", ...words.split(" ")],
      env,
      JSON.stringify(input),
    );
    expect(code, `kubectl ${words}: ${err}`).toBe(0);
    return out.trim();
  };
  const openDashboard = async (...more: readonly string[]): Promise<Tab> => {
    const child = spawnKeelson(["dashboard", "--json", ...more]);
    children.push(child);
    for await (const line of createInterface(child.stdout as NodeJS.ReadableStream))
      return new Tab(await world.browser.open((JSON.parse(line) as { url: string }).url));
    throw new Error("keelson dashboard has ended");
  };
  const apply = (...items: readonly object[]) => kubectl("apply -f -", { apiVersion: "v1", kind: "List", items });
  const world = { home, kubectl, apply, openDashboard } as DashboardCluster;
  beforeAll(async () => {
    [world.cluster, world.browser] = await Promise.all([
      startLocalCluster([...flags, disabled], join(home, "cluster")),
      launchBrowser(home),
    ]);
    await kubectl("create namespace shop");
    await apply(deployment("web"));
    const viewport = { width: 1280, height: 800 };
    world.tab = new Tab(await world.browser.open(world.cluster.report.dashboard ?? "", { viewport }));
    world.tab.page.setDefaultTimeout(40_000);
    await kubectl("rollout status deploy/web --timeout=200s");
  }, 400_000);
  afterEach(async ({ task }) => {
    if (task.result?.state === "fail") {
      await screenshot(world.tab.page, `failed-${task.name.slice(0, 30).replaceAll(/\W/g, "-")}`);
      await world.tab.page.reload();
    }
    expect(world.browser.errors).toEqual([]);
  });
  afterAll(async () => {
    for (const child of children) child.kill();
    await world.browser?.close();
    await world.cluster?.down();
    rmSync(home, { recursive: true, force: true });
  });
  return world;
}
