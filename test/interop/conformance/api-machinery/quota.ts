// ResourceQuota: what is counted, what is rejected, and that usage follows creation and deletion.
import assert from "node:assert/strict";
import type { V1Pod, V1ResourceQuota } from "@kubernetes/client-node";
import { isGone, replace } from "../framework/api-operations.ts";
import type { TestBody, Tests } from "../framework/suite.ts";
import { agnhost, type Plain, type PodSpec, type TestContext } from "../framework/test-context.ts";

type Amounts = Readonly<Record<string, string>>;
type Quota = Plain<V1ResourceQuota>;

const dongle = "example.com/dongle";

const hard: Amounts = {
  pods: "5",
  services: "10",
  "services.nodeports": "1",
  "services.loadbalancers": "1",
  replicationcontrollers: "10",
  resourcequotas: "1",
  cpu: "1",
  memory: "500Mi",
  configmaps: "10",
  secrets: "10",
  persistentvolumeclaims: "10",
  "requests.storage": "10Gi",
  "requests.ephemeral-storage": "50Gi",
  "count/replicasets.apps": "5",
  [`requests.${dongle}`]: "3",
};

function createQuota(context: TestContext, name: string, spec: object): Promise<Quota> {
  return context.create("resourcequotas", { metadata: { name, labels: { name } }, spec });
}

/** Waits until the quota's status has this usage and tracks its whole spec. */
async function used(context: TestContext, name: string, expected: Amounts): Promise<void> {
  let last: Quota["status"];
  await context
    .eventually(
      `${name} to have ${JSON.stringify(expected)} in use`,
      async () => {
        const { spec, status } = await context.read<Quota>(`resourcequotas/${name}`);
        last = status;
        if (Object.keys(spec?.hard ?? {}).some((resource) => status?.hard?.[resource] === undefined)) return false;
        return Object.entries(expected).every(([resource, amount]) => status?.used?.[resource] === amount);
      },
      60_000,
    )
    .catch((error: Error) => {
      throw new Error(`${error.message}; it says ${JSON.stringify(last)}`, { cause: error });
    });
}

function podSpec(
  context: TestContext,
  resources: { readonly requests?: Amounts; readonly limits?: Amounts } = {},
): PodSpec {
  return { containers: [agnhost(context, ["pause"], { resources })] };
}

async function removePod(context: TestContext, name: string): Promise<void> {
  await context.api.call("DELETE", context.at(`pods/${name}`), { gracePeriodSeconds: 0 });
}

/** An object is counted from creation to deletion. `before` is the namespace's initial count. */
function counts(
  resource: string,
  path: string,
  object: object,
  before: (context: TestContext) => Promise<number> = () => Promise.resolve(0),
): TestBody {
  return async (context) => {
    const found = await before(context);
    const none = { [resource]: String(found) };
    await createQuota(context, "test-quota", { hard: { ...hard, [resource]: String(found + 1) } });
    await used(context, "test-quota", { resourcequotas: "1", ...none });
    await context.create(path, { metadata: { name: "counted" }, ...object });
    await used(context, "test-quota", { [resource]: String(found + 1) });
    await context.api.call("DELETE", context.at(`${path}/counted`), { propagationPolicy: "Background" });
    await used(context, "test-quota", none);
  };
}

/** Every namespace gets a ConfigMap shortly after its creation. */
async function ownConfigMaps(context: TestContext): Promise<number> {
  await context.eventually("the certificates", async () => context.read<object>("configmaps/kube-root-ca.crt"));
  return (await context.read<{ readonly items: readonly object[] }>("configmaps")).items.length;
}

const burstable = {
  requests: { cpu: "500m", memory: "200Mi" },
  limits: { cpu: "1", memory: "400Mi" },
};
/** Such a pod's expected usage, and the quota's hard limits. */
const computed = {
  "requests.cpu": ["500m", "1"],
  "requests.memory": ["200Mi", "500Mi"],
  "limits.cpu": ["1", "2"],
  "limits.memory": ["400Mi", "1Gi"],
} as const;

type Scoped = { readonly scope: string; readonly pod: (context: TestContext) => PodSpec };

/** Two quotas with opposite scopes: each counts only the pod in its scope. */
function countsApart(pair: readonly [Scoped, Scoped], amounts: Partial<typeof computed> = {}): TestBody {
  const each = (amountOf: (amount: readonly [string, string]) => string): Amounts =>
    Object.fromEntries(Object.entries(amounts).map(([resource, amount]) => [resource, amountOf(amount)]));
  const nothing = { pods: "0", ...each(() => "0") };
  return async (context) => {
    const names = pair.map(({ scope }) => `quota-${scope.toLowerCase()}`) as [string, string];
    for (const [index, { scope }] of pair.entries()) {
      await createQuota(context, names[index] as string, {
        hard: { pods: "5", ...each(([, allowed]) => allowed) },
        scopes: [scope],
      });
      await used(context, names[index] as string, nothing);
    }
    for (const [index, { pod }] of pair.entries()) {
      const [own, other] = index === 0 ? names : names.toReversed();
      await context.pod(pod(context), { name: "test-pod" });
      await used(context, own as string, { pods: "1", ...each(([usage]) => usage) });
      await used(context, other as string, nothing);
      await removePod(context, "test-pod");
      await used(context, own as string, nothing);
    }
  };
}

const template = { metadata: { labels: { name: "x" } }, spec: { containers: [{ name: "x", image: "x" }] } };

export const tests: Tests = {
  "ResourceQuota should create a ResourceQuota and ensure its status is promptly calculated.": async (context) => {
    await createQuota(context, "test-quota", { hard });
    await used(context, "test-quota", { resourcequotas: "1" });
  },

  "ResourceQuota should create a ResourceQuota and capture the life of a secret.": counts("secrets", "secrets", {
    stringData: { "data-1": "value-1" },
  }),
  "ResourceQuota should create a ResourceQuota and capture the life of a configMap.": counts(
    "configmaps",
    "configmaps",
    { data: { a: "b" } },
    ownConfigMaps,
  ),
  "ResourceQuota should create a ResourceQuota and capture the life of a replication controller.": counts(
    "replicationcontrollers",
    "replicationcontrollers",
    { spec: { replicas: 0, selector: { name: "x" }, template } },
  ),
  "ResourceQuota should create a ResourceQuota and capture the life of a replica set.": counts(
    "count/replicasets.apps",
    "/apis/apps/v1/namespaces/{namespace}/replicasets",
    { spec: { replicas: 0, selector: { matchLabels: { name: "x" } }, template } },
  ),

  "ResourceQuota should create a ResourceQuota and capture the life of a service.": async (context) => {
    await createQuota(context, "test-quota", { hard });
    await used(context, "test-quota", { resourcequotas: "1" });
    const create = (name: string, type: string): Promise<object> =>
      context.create("services", { metadata: { name }, spec: { type, ports: [{ port: 80, targetPort: 80 }] } });
    await create("inside", "ClusterIP");
    await create("at-nodes", "NodePort");
    // It would need a second node port.
    await assert.rejects(create("outside", "LoadBalancer"), { status: 403 });
    await used(context, "test-quota", { resourcequotas: "1", services: "2", "services.nodeports": "1" });
    for (const name of ["inside", "at-nodes"]) await context.remove(`services/${name}`);
    await used(context, "test-quota", { services: "0", "services.nodeports": "0" });
  },

  "ResourceQuota should create a ResourceQuota and capture the life of a pod.": async (context) => {
    await createQuota(context, "test-quota", { hard });
    await used(context, "test-quota", { resourcequotas: "1" });
    const devices = { limits: { [dongle]: "2" } };
    const requests = { cpu: "500m", memory: "252Mi", "ephemeral-storage": "30Gi", [dongle]: "2" };
    await context.pod(podSpec(context, { requests, ...devices }), { name: "test-pod" });
    const usage = {
      pods: "1",
      cpu: "500m",
      memory: "252Mi",
      "requests.ephemeral-storage": "30Gi",
      [`requests.${dongle}`]: "2",
    };
    await used(context, "test-quota", usage);

    const tooMuch = podSpec(context, { requests: { cpu: "600m", memory: "100Mi" } });
    await assert.rejects(context.pod(tooMuch, { name: "fail-pod" }), { status: 403 });
    const tooManyDevices = podSpec(context, { requests: { ...requests, memory: "100Mi" }, ...devices });
    await assert.rejects(context.pod(tooManyDevices, { name: "fail-pod-for-extended-resource" }), { status: 403 });

    const less = podSpec(context, { requests: { cpu: "100m", memory: "100Mi", "ephemeral-storage": "10Gi" } });
    const change = replace<V1Pod>(context, context.at("pods/test-pod"), (old) => ({
      ...old,
      spec: { ...old.spec, containers: less.containers },
    }));
    await assert.rejects(change, { status: 422 });
    await used(context, "test-quota", usage);
    await removePod(context, "test-pod");
    await used(context, "test-quota", Object.fromEntries(Object.keys(usage).map((resource) => [resource, "0"])));
  },

  "ResourceQuota should verify ResourceQuota with terminating scopes.": countsApart(
    [
      { scope: "NotTerminating", pod: (context) => podSpec(context, burstable) },
      { scope: "Terminating", pod: (context) => ({ ...podSpec(context, burstable), activeDeadlineSeconds: 3600 }) },
    ],
    computed,
  ),
  "ResourceQuota should verify ResourceQuota with best effort scope.": countsApart([
    { scope: "BestEffort", pod: (context) => podSpec(context) },
    { scope: "NotBestEffort", pod: (context) => podSpec(context, burstable) },
  ]),

  "ResourceQuota should be able to update and delete ResourceQuota.": async (context) => {
    const path = "resourcequotas/test-quota";
    await createQuota(context, "test-quota", { hard: { cpu: "1", memory: "500Mi" } });
    assert.deepEqual((await context.read<Quota>(path)).spec?.hard, { cpu: "1", memory: "500Mi" });
    const wanted = { cpu: "2", memory: "1Gi" };
    const updated = await replace<Quota>(context, context.at(path), (old) => ({ ...old, spec: { hard: wanted } }));
    assert.deepEqual(updated.spec?.hard, wanted);
    assert.deepEqual((await context.read<Quota>(path)).spec?.hard, wanted);
    await context.remove(path);
    assert.ok(await isGone(context, path));
  },

  "ResourceQuota should manage the lifecycle of a ResourceQuota": async (context) => {
    const name = `quota-of-${context.namespace}`;
    await createQuota(context, name, { hard: { cpu: "1", memory: "500Mi" } });
    assert.deepEqual((await context.read<Quota>(`resourcequotas/${name}`)).spec?.hard, { cpu: "1", memory: "500Mi" });
    const selector = `labelSelector=name%3D${name}`;
    const { items } = await context.read<{ readonly items: readonly Quota[] }>(`/api/v1/resourcequotas?${selector}`);
    assert.deepEqual(
      items.map(({ metadata }) => metadata?.name),
      [name],
    );
    const patch = { metadata: { labels: { patched: "true" } }, spec: { hard: { memory: "750Mi" } } };
    const patched = await context.patch<Quota>(`resourcequotas/${name}`, patch);
    assert.equal(patched.metadata?.labels?.["patched"], "true");
    assert.deepEqual(patched.spec?.hard, { cpu: "1", memory: "750Mi" });
    await context.remove(`resourcequotas?${selector}`);
    assert.ok(await isGone(context, `resourcequotas/${name}`));
  },

  "ResourceQuota should apply changes to a resourcequota status": async (context) => {
    const path = "resourcequotas/test-quota";
    const first = { cpu: "500m", memory: "500Mi" };
    const second = { cpu: "1", memory: "1Gi" };
    const other = { cpu: "2", memory: "2Gi" };
    const { metadata } = await createQuota(context, "test-quota", { hard: first });
    const updated = await replace<Quota>(context, context.at(`${path}/status`), (old) => ({
      ...old,
      status: { hard: first },
    }));
    assert.deepEqual(updated.status?.hard, first);

    assert.deepEqual((await context.patch<Quota>(path, { spec: { hard: second } })).spec?.hard, second);
    await context.patch(`${path}/status`, { status: { hard: second } });
    assert.deepEqual((await context.read<Quota>(`${path}/status`)).status?.hard, second);

    const last = await context.patch<Quota>(`${path}/status`, { status: { hard: other } });
    assert.deepEqual([last.spec?.hard, last.status?.hard], [second, other]);
    const events = await context.watch<Quota>("resourcequotas", metadata?.resourceVersion as string);
    const seen = events.map(({ object }) => JSON.stringify(object.status?.hard));
    for (const each of [first, second, other]) assert.ok(seen.includes(JSON.stringify(each)), seen.join(" "));
    // The controller resets a patched status to match the spec.
    await context.eventually(
      "the status to match the spec again",
      async () => JSON.stringify((await context.read<Quota>(path)).status?.hard) === JSON.stringify(second),
      360_000,
    );
  },
};
