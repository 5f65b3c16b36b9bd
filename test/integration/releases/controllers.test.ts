// Tests changes to the controller manager, which runs here with its flags over an API server in memory.
import { createMetrics } from "@keelson/adapters/telemetry";
import { type EventNote, resources } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { type ApiClient, createInformers } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import { createScope } from "@keelson/process";
import { parseControllerManagerConfig, prepareControllers } from "@keelson/service-controller-manager";
import { parseSchedulerConfig } from "@keelson/service-scheduler";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, it, onTestFinished } from "vitest";
import { parseProxyConfig } from "../../../services/kube-proxy/src/config.ts";

const metadata = { namespace: "default", name: "web" };
const labels = { app: "web" };
const template = { metadata: { labels }, spec: { containers: [{ name: "c", image: "i" }], restartPolicy: "Always" } };

async function start(flags: readonly string[], replace: (api: ApiClient) => Partial<ApiClient> = () => ({})) {
  const clock = createVirtualClock(async () => {
    for (let turn = 0; turn < 3; turn++) await new Promise<void>((resolve) => setImmediate(resolve));
  });
  const api = createMemoryApi(clock);
  const scope = createScope("controllers", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
  onTestFinished(async () => void (await Promise.all([scope.stop(), clock.advance(60_000)])));
  const parsed = parseControllerManagerConfig(["--kubeconfig=none", ...flags], {});
  if (!parsed.ok) throw new Error(parsed.problems.join("; "));
  const replaced = replace(api);
  const client = new Proxy<ApiClient>(api, {
    get: (target, name) => Reflect.get(replaced, name) ?? Reflect.get(target, name).bind(target),
  });
  const [prng, events] = [createPrng("controllers"), [] as EventNote[]];
  const telemetry = { ...silentTelemetry, metrics: createMetrics() };
  const informers = createInformers({ client, clock, prng, logger: telemetry.logger });
  const recorder = { record: (note: EventNote) => void events.push(note) };
  const tools = { client, informers, prng, recorder, authority: undefined };
  const lead = prepareControllers({ clock, scope, telemetry, rootCa: "" }, parsed.config, tools);
  informers.start(scope);
  await clock.until(() => informers.unsynced().length === 0, 10_000);
  lead(scope);
  return { api, clock, events, informers, metrics: telemetry.metrics };
}

/** The watches of this kind deliver nothing more. */
function frozen(api: ApiClient, kind: string): Pick<ApiClient, "watch"> {
  return {
    watch: (type, options) => api.watch(type, type.kind === kind ? { ...options, namespace: "nowhere" } : options),
  };
}

it("a node whose Lease is renewed stays ready although the controller's view lags", async () => {
  let canRead = true;
  const key = "kube-node-lease/n1";
  const { api, clock, events, informers } = await start(["--controllers=node-lifecycle"], (real) => ({
    ...frozen(real, "Lease"),
    read: async (path) =>
      canRead && path.endsWith("/namespaces/kube-node-lease/leases/n1")
        ? real.get(resources.leases, key)
        : { ok: false, status: { code: 503, reason: "ServiceUnavailable", message: "down" } },
  }));
  const ready = (): string | undefined =>
    informers.get(resources.nodes, "n1")?.status?.conditions?.find(({ type }) => type === "Ready")?.status;
  await api.create(resources.leases, { metadata: { namespace: "kube-node-lease", name: "n1" } });
  await api.create(resources.nodes, {
    metadata: { name: "n1" },
    status: { conditions: [{ type: "Ready", status: "True" }] },
  });
  for (let leaseTransitions = 1; leaseTransitions < 20; leaseTransitions++) {
    await api.patch(resources.leases, key, { spec: { leaseTransitions } }, { type: "merge" });
    await clock.advance(10_000);
  }
  expect([informers.get(resources.leases, key), ready()]).toEqual([undefined, "True"]);
  canRead = false;
  await clock.advance(100_000);
  expect(ready()).toBe("True");
  canRead = true;
  await clock.advance(55_000);
  expect(ready()).toBe("Unknown");
  // Events about nodes name the node's API version and UID.
  const uid = informers.get(resources.nodes, "n1")?.metadata.uid;
  expect(events).toMatchObject([{ reason: "NodeNotReady", subject: { apiVersion: "v1", kind: "Node", uid } }]);
});

it.each([
  ["replicaset", resources.replicasets, { replicas: 1 }],
  ["statefulset", resources.statefulsets, { replicas: 1, serviceName: "web" }],
  ["daemonset", resources.daemonsets, {}],
  ["job", resources.jobs, { parallelism: 1, completions: 1 }],
])("the %s controller waits until its cache has its own writes", async (name, type, more) => {
  const { api, clock, metrics } = await start([`--controllers=${name}`], (real) => frozen(real, "Pod"));
  await api.create(resources.nodes, { metadata: { name: "n1" } });
  const object = { metadata, spec: { selector: { matchLabels: labels }, template, ...more } };
  await api.create(type as typeof resources.replicasets, object);
  for (const touched of ["1", "2", "3"]) {
    await clock.advance(1_000);
    await api.patch(
      type as typeof resources.replicasets,
      "default/web",
      { metadata: { annotations: { touched } } },
      { type: "merge" },
    );
  }
  await clock.advance(1_000);
  expect(api.served.get("create pods")).toBe(1);
  expect(metrics.expose()).toContain(`${name}_controller_stale_sync_skips_total{group="",resource="pods"}`);
});

it.each([1, 12])(
  "--concurrent-disruption-syncs=%i is the number of budgets that are written at once",
  async (count) => {
    let writes = 0;
    const release = Promise.withResolvers<void>();
    const flags = ["--controllers=disruption", `--concurrent-disruption-syncs=${count}`];
    const { api, clock } = await start(flags, (real) => ({
      update: async (...args) => {
        writes++;
        await release.promise;
        return real.update(...args);
      },
    }));
    const spec = { minAvailable: 1, selector: { matchLabels: labels } };
    for (let index = 0; index < 20; index++)
      await api.create(resources.poddisruptionbudgets, { metadata: { ...metadata, name: `b${index}` }, spec });
    await clock.advance(1_000);
    const atOnce = writes;
    release.resolve();
    expect(atOnce).toBe(count);
  },
);

it("claims, StatefulSets and informers have upstream's metrics", async () => {
  const { api, clock, metrics } = await start(["--controllers=resourceclaim,statefulset"]);
  await api.create(resources.resourceclaimtemplates, { metadata, spec: { spec: { devices: { requests: [] } } } });
  const pod = {
    ...template,
    spec: { ...template.spec, resourceClaims: [{ name: "c", resourceClaimTemplateName: "web" }] },
  };
  const updateStrategy = { rollingUpdate: { maxUnavailable: "50%" } };
  const spec = { replicas: 4, serviceName: "web", selector: { matchLabels: labels }, template: pod, updateStrategy };
  await api.create(resources.statefulsets, { metadata, spec });
  await clock.advance(1_000);
  const exposed = metrics.expose();
  expect(exposed).toMatch(/^dynamic_resource_allocation_resourceclaim_creates_total\{.*"success".*\} 1$/m);
  expect(exposed).toMatch(/^dynamic_resource_allocation_resource_claims\{.*"resource_claim_template".*\} 1$/m);
  expect(exposed).toMatch(/^statefulset_controller_statefulset_max_unavailable\{.*"web".*\} 2$/m);
  expect(exposed).toMatch(/^statefulset_controller_statefulset_unavailable_replicas\{.*"web".*\} 4$/m);
  expect(exposed).toMatch(/^informer_store_resource_version\{.*resource="pods".*\} [1-9]/m);
  await api.delete(resources.statefulsets, "default/web", {});
  await clock.advance(1_000);
  expect(metrics.expose()).not.toContain("statefulset_name");
});

it("the scheduler, the controller manager and the proxy describe themselves for /flagz and /configz", () => {
  const flags = ["--kubeconfig=k", "--leader-elect-resource-name=mine"];
  const leaderElection = { resourceName: "mine" };
  expect(parseSchedulerConfig(flags, {})).toMatchObject({
    description: {
      flags: { "leader-elect-resource-name": "mine" },
      configz: { componentconfig: { leaderElection, profiles: [{ schedulerName: "default-scheduler" }] } },
    },
  });
  expect(parseControllerManagerConfig(flags, {})).toMatchObject({
    description: {
      configz: { "kubecontrollermanager.config.k8s.io": { Generic: { LeaderElection: leaderElection } } },
    },
  });
  expect(parseProxyConfig(["--kubeconfig=k", "--proxy-mode=nftables"], {}, () => undefined)).toMatchObject({
    description: { configz: { "kubeproxy.config.k8s.io": { mode: "nftables" } } },
  });
});
