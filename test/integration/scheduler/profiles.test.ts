// Tests the configuration file: what it rejects and warns about, several profiles, and extenders that work or fail.
import { type Pod, resources } from "@keelson/api";
import { text, utf8 } from "@keelson/base";
import type { HttpClient } from "@keelson/ports";
import { expect, test } from "vitest";
import { parseSchedulerConfig } from "../../../services/scheduler/src/config.ts";
import { startTestScheduler, testNode, testPod } from "./test-scheduler.ts";

const header = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n";
const parse = (yaml: string, ...flags: string[]) =>
  parseSchedulerConfig(["--config=f", "--kubeconfig=k", ...flags], {}, () => header + yaml);

test.each([
  ["profile: []", "profile: unknown field"],
  ["profiles: [{}, {schedulerName: b}]", "profiles[0].schedulerName: is required"],
  ["profiles: [{schedulerName: a}, {schedulerName: a}]", 'profiles[1].schedulerName: duplicate value "a"'],
  ["profiles: [{plugins: {score: {enabled: [{name: Coscheduling}]}}}]", "there is no plug-in Coscheduling"],
  ["profiles: [{plugins: {score: {enabled: [{name: NodePorts}]}}}]", "NodePorts does not extend this point"],
  ["profiles: [{plugins: {multiPoint: {disabled: [{name: '*'}]}}}]", "PrioritySort must be enabled"],
  ["profiles: [{pluginConfig: [{name: NodeResourcesFit, args: {scoring: {}}}]}]", "args.scoring: unknown field"],
  ["extenders: [{urlPrefix: 'http://e', prioritizeVerb: p}]", "extenders[0].weight: must be positive"],
  ["extenders: [{urlPrefix: 'http://e', enableHTTPS: true}]", "needs an https urlPrefix"],
  ["podInitialBackoffSeconds: 20", "podMaxBackoffSeconds: must be at least"],
  ["profiles: 3", "profiles: must be a list"],
  ["profiles: [", "f: "],
])("%s is rejected", (yaml, problem) => {
  expect(parse(yaml)).toMatchObject({
    ok: false,
    problems: expect.arrayContaining([expect.stringContaining(problem)]),
  });
});

test("flags take precedence over the file, and fields without an effect are named", () => {
  const yaml = "parallelism: 4\nleaderElection: {leaseDuration: 1m30s, resourceName: mine}";
  expect(parse(yaml, "--leader-elect-resource-name=flag")).toMatchObject({
    config: { lease: { leaseDurationMs: 90_000, name: "flag" } },
    warnings: [expect.stringContaining("f: parallelism has no effect")],
  });
});

test("each profile places its own pods by its own strategy", async () => {
  const pluginConfig = [{ name: "NodeResourcesFit", args: { scoringStrategy: { type: "MostAllocated" } } }];
  const plugins = { score: { disabled: [{ name: "NodeResourcesBalancedAllocation" }] } };
  const profiles = [{ schedulerName: "default-scheduler" }, { schedulerName: "packer", pluginConfig, plugins }];
  const { create, placements, stop } = await startTestScheduler({ file: { profiles } });
  await create(resources.nodes, testNode("busy"), testNode("idle"));
  await create(resources.pods, testPod("big", { nodeName: "busy" }, "2"), testPod("spread"));
  await create(resources.pods, ...["packer", "other"].map((name) => testPod(name, { schedulerName: name })));
  expect(await placements()).toEqual({ big: "busy", spread: "idle", packer: "busy", other: "" });
  await stop();
});

const resource = "example.com/dongle";
const extended = (name: string, cpu = "1", priority = 0): Pod =>
  testPod(name, { priority, containers: [{ name: "main", resources: { requests: { cpu, [resource]: "1" } } }] });

/** `answer` returns the response's JSON. */
function withExtender(settings: object, answer: (verb: string, args: Record<string, unknown>) => unknown) {
  const httpClient: HttpClient = {
    origin: () => ({
      request: async ({ target, body }) => {
        const result = await answer(target.replace("/x/", ""), JSON.parse(text(body ?? utf8(""))));
        const pieces = (async function* () {
          yield utf8(JSON.stringify(result));
        })();
        return { status: 200, headers: {}, body: pieces, cancel: () => undefined };
      },
      upgrade: () => Promise.reject(new Error("not used")),
      close: () => undefined,
    }),
  };
  const managedResources = [{ name: resource, ignoredByScheduler: true }];
  const extender = { urlPrefix: "http://extender/x", nodeCacheCapable: true, managedResources, ...settings };
  return startTestScheduler({ file: { extenders: [extender] }, httpClient });
}

test("an extender filters, scores and binds", async () => {
  const settings = { filterVerb: "filter", prioritizeVerb: "score", weight: 1, bindVerb: "bind" };
  const bound: unknown[] = [];
  const { create, stop } = await withExtender(settings, (verb, args) => {
    if (verb === "filter") return { nodenames: ["n2", "n3"] };
    if (verb === "score")
      return [
        { Host: "n1", Score: 10 },
        { Host: "n3", Score: 1 },
      ];
    bound.push(args);
    return {};
  });
  await create(resources.nodes, testNode("n1"), testNode("n2"), testNode("n3"));
  await create(resources.pods, extended("a"));
  expect(bound).toMatchObject([{ PodName: "a", PodNamespace: "default", Node: "n3" }]);
  await stop();
});

test.each([
  ["hangs", () => new Promise(() => undefined), "no response in 5000 ms"],
  ["reports an error", () => ({ Error: "out of dongles" }), "out of dongles"],
  ["invents a node", () => ({ NodeNames: ["n9"] }), "returned a node that it was not given: n9"],
])("an extender that %s costs its pod an Event and a retry, and delays no other pod", async (_, fail, message) => {
  let isBroken = true;
  const scheduler = await withExtender({ filterVerb: "filter" }, () => (isBroken ? fail() : { NodeNames: ["n1"] }));
  await scheduler.create(resources.nodes, testNode("n1"));
  await scheduler.create(resources.pods, extended("a"), testPod("plain"));
  expect(await scheduler.placements()).toEqual({ a: "", plain: "n1" });
  isBroken = false;
  await scheduler.clock.advance(15_000);
  expect(scheduler.events).toContain(`extender http://extender/x/filter: ${message}`);
  expect(await scheduler.placements()).toEqual({ a: "n1", plain: "n1" });
  await scheduler.stop();
});

test("an extender without a node cache gets and returns Node objects", async () => {
  const scheduler = await withExtender({ filterVerb: "filter", nodeCacheCapable: false }, (_, { Nodes }) => ({
    Nodes: { items: (Nodes as { items: unknown[] }).items.slice(2) },
  }));
  await scheduler.create(resources.nodes, testNode("n1"), testNode("n2"), testNode("n3"));
  await scheduler.create(resources.pods, extended("a"), extended("b"));
  expect(await scheduler.placements()).toEqual({ a: "n3", b: "n3" });
  await scheduler.stop();
});

test("an ignorable extender that fails is skipped", async () => {
  const scheduler = await withExtender({ filterVerb: "filter", ignorable: true }, () => ({ Error: "down" }));
  await scheduler.create(resources.nodes, testNode("n1"));
  await scheduler.create(resources.pods, extended("a"));
  expect(await scheduler.placements()).toEqual({ a: "n1" });
  await scheduler.stop();
});

test("an extender chooses among the nodes for preemption", async () => {
  const { create, list, stop } = await withExtender({ preemptVerb: "preempt" }, (_, args) => ({
    NodeNameToMetaVictims: { n2: (args["NodeNameToMetaVictims"] as Record<string, unknown>)["n2"] },
  }));
  await create(resources.nodes, testNode("n1"), testNode("n2"));
  await create(resources.pods, ...["n1", "n2"].map((nodeName) => testPod(`on-${nodeName}`, { nodeName }, "4")));
  await create(resources.pods, extended("urgent", "4", 10));
  const victims = (await list(resources.pods)).filter(({ metadata }) => metadata.deletionTimestamp !== undefined);
  expect(victims.map(({ metadata }) => metadata.name)).toEqual(["on-n2"]);
  await stop();
});
