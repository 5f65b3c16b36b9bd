// ResourceQuotas with every resource name and every scope. Each life has a namespace of its own. No controller runs
// meanwhile, so the quotas show what admission has charged. At the end, the controller counts them from scratch.
import { setTimeout as sleep } from "node:timers/promises";
import { type JsonObject, objectAt, objectsAt, resourceId, stringAt } from "@keelson/api";
import { must } from "@keelson/base";
import { readEnums } from "../../enums.ts";
import { nameIn, pathOf } from "../../requests.ts";
import { changed } from "../../sequences/objects.ts";
import { claimLives, createClasses, type Life, observeLife, otherLives, podLives } from "../lives.ts";
import { type Observer, requestOf, type Scenario } from "../observer.ts";
import { loadSubjects, objectOf } from "../subjects.ts";
import { until } from "../wait.ts";

const prefixed = (names: readonly string[]): string[] =>
  names.flatMap((name) => [name, `requests.${name}`, `limits.${name}`]);

/** Under a quota on these, every container must specify them. */
const compute = prefixed(["cpu", "memory"]);
const otherPodNames = [
  ...prefixed(["ephemeral-storage"]),
  ...["hugepages-2Mi", "requests.hugepages-2Mi"],
  ...["example.com/gpu", "requests.example.com/gpu", "limits.example.com/gpu", "requests.kubernetes.io/fan"],
];
const claimNames = ["", "fast.storageclass.storage.k8s.io/"].flatMap((prefix) => [
  `${prefix}persistentvolumeclaims`,
  `${prefix}requests.storage`,
]);
const otherNames = [
  ...["services", "services.nodeports", "services.loadbalancers"],
  ...["gpu", "nic"].map((name) => `${name}.deviceclass.resource.k8s.io/devices`),
];
const countedNames = ["configmaps", "pods", "replicationcontrollers", "resourcequotas", "secrets"];
const allNames = ["pods", "count/pods", ...compute, ...otherPodNames, ...claimNames, ...otherNames];

/** What a quota of each scope can track. A scope that upstream's OpenAPI has and that is not here fails the scenario. */
const podNames = ["pods", "count/pods", ...compute];
const scopes: Readonly<Record<string, { readonly names: readonly string[]; readonly hasValues?: boolean }>> = {
  BestEffort: { names: ["pods"] },
  CrossNamespacePodAffinity: { names: podNames },
  NotBestEffort: { names: podNames },
  NotTerminating: { names: podNames },
  PriorityClass: { names: podNames, hasValues: true },
  Terminating: { names: podNames },
  VolumeAttributesClass: { names: claimNames, hasValues: true },
};

type Quota = { readonly name: string; readonly names: readonly string[]; readonly scope?: JsonObject };

function scopedQuotas(): Quota[] {
  const enums = readEnums();
  const valuesOf = (field: string): readonly string[] =>
    must(enums[`core.v1.ScopedResourceSelectorRequirement.${field}`], "upstream's OpenAPI has the values");
  return valuesOf("scopeName").flatMap((scopeName): Quota[] => {
    const { names, hasValues } = must(scopes[scopeName], `the scope ${scopeName} has resources to try`);
    if (hasValues !== true) return [{ name: scopeName.toLowerCase(), names, scope: { scopes: [scopeName] } }];
    return valuesOf("operator").map((operator) => {
      const requirement = { scopeName, operator, ...(operator.endsWith("In") ? { values: ["gold"] } : {}) };
      const scope = { scopeSelector: { matchExpressions: [requirement] } };
      return { name: `${scopeName}-${operator}`.toLowerCase(), names, scope };
    });
  });
}

type Setting = {
  readonly quotas: readonly Quota[];
  /** From when the quotas have no room left. */
  readonly full?: "from the start" | "after create";
};

export function quotaScenarios(): Record<string, Scenario> {
  const unscoped = { name: "all", names: allNames };
  const withoutCompute = (quota: Quota): Quota => ({
    ...quota,
    names: quota.names.filter((name) => !compute.includes(name)),
  });
  const scoped = scopedQuotas();
  const lives = { ...podLives, ...claimLives, ...otherLives };
  const changing = Object.fromEntries(Object.entries(lives).filter(([, { changes }]) => changes !== undefined));
  return {
    "quota-usage": scenarioOf(lives, { quotas: [unscoped, ...scoped] }),
    "quota-usage-without-compute": scenarioOf(podLives, { quotas: [unscoped, ...scoped].map(withoutCompute) }),
    "quota-full": scenarioOf(lives, { quotas: [unscoped], full: "from the start" }),
    "quota-full-later": scenarioOf(changing, { quotas: [unscoped], full: "after create" }),
    "quota-full-scopes": scenarioOf(changing, { quotas: scoped.map(withoutCompute), full: "after create" }),
    "quota-object-counts": objectCounts,
  };
}

function scenarioOf(lives: Readonly<Record<string, Life>>, setting: Setting): Scenario {
  return async (observer) => {
    await createClasses(observer);
    const namespaces = new Map<string, string>();
    for (const [name, life] of Object.entries(lives)) {
      const namespace = `${observer.namespace}-${namespaces.size}`;
      namespaces.set(name, namespace);
      await observer.create({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
      await createQuotas(observer, namespace, setting);
      // Upstream names any one of several quotas that are exceeded.
      const how = { namespace, hasMessage: setting.quotas.length === 1 };
      const afterCreate = (): Promise<void> => fill(observer, namespace);
      await observeLife(observer, name, {
        ...life,
        ...how,
        ...(setting.full === "after create" ? { afterCreate } : {}),
      });
    }
    if (setting.full === undefined) await observeCounts(observer, namespaces);
  };
}

/** One object of every namespaced resource, under a quota on the counts of them all. */
async function objectCounts(observer: Observer): Promise<void> {
  const { namespace } = observer;
  const subjects = loadSubjects().filter(({ kind }) => kind.namespaced && kind.verbs.includes("list"));
  const names = [...countedNames, ...subjects.map(({ kind }) => `count/${resourceId(kind)}`)];
  await createQuotas(observer, namespace, { quotas: [{ name: "all", names }] });
  for (const [index, subject] of subjects.entries()) {
    // The versions of one kind need different names.
    const object = changed(objectOf(subject, 0, namespace), { "metadata.name": `a${index}` });
    const path = pathOf({ kind: subject.kind, namespace });
    const isLimiting = subject.kind.kind === "LimitRange" || subject.kind.kind === "ResourceQuota";
    const body = isLimiting ? changed(object, { spec: {} }) : object;
    await observer.step(subject.name, { method: "POST", path, body, aspects: ["stored"] });
  }
  await observeCounts(observer, new Map([["all", namespace]]));
}

const quotasIn = (namespace: string): string => `/api/v1/namespaces/${namespace}/resourcequotas`;

function all(names: readonly string[], amount: string): JsonObject {
  return Object.fromEntries(names.map((name) => [name, amount]));
}

async function createQuotas(observer: Observer, namespace: string, { quotas, full }: Setting): Promise<void> {
  for (const { name, names, scope } of quotas) {
    const hard = all(names, full === "from the start" ? "0" : "1P");
    const head = { apiVersion: "v1", kind: "ResourceQuota", metadata: { name, namespace } };
    await observer.create({ ...head, spec: { hard, ...scope }, status: { hard, used: all(names, "0") } });
  }
  await awaitQuotas(observer);
}

/** Lowers each quota to its usage. */
async function fill(observer: Observer, namespace: string): Promise<void> {
  for (const quota of objectsAt(await observer.prepare("GET", quotasIn(namespace)), "items")) {
    const hard = objectAt(quota, "status", "used");
    await observer.prepare("PATCH", `${quotasIn(namespace)}/${nameIn(quota)}`, { spec: { hard } });
    await observer.prepare("PATCH", `${quotasIn(namespace)}/${nameIn(quota)}/status`, { status: { hard } });
  }
  await awaitQuotas(observer);
}

/** Upstream's admission reads quotas from an informer. It has them all once it enforces one that was written last. */
export async function awaitQuotas(observer: Observer): Promise<void> {
  if (!observer.server.isUpstream) return;
  // While the informer has no quota of a namespace, admission would read them from the store instead.
  await sleep(50);
  const hard = { "count/leases.coordination.k8s.io": "0" };
  const last = {
    apiVersion: "v1",
    kind: "ResourceQuota",
    metadata: { name: "last", namespace: "default" },
    spec: { hard },
  };
  const path = "/apis/coordination.k8s.io/v1/namespaces/default/leases?dryRun=All";
  const probe = requestOf({ method: "POST", path, body: { metadata: { name: "probe" } } });
  await observer.create({ ...last, status: { hard, used: hard } });
  await until("a quota", async () => (await observer.server.send(probe)).text.includes("exceeded quota"));
  await observer.remove(last);
  await until("the deletion of a quota", async () => (await observer.server.send(probe)).code === 201);
}

/** Removes the usage from the quotas, and notes what the controller counts. `namespaces` are by the name of the step. */
async function observeCounts(observer: Observer, namespaces: ReadonlyMap<string, string>): Promise<void> {
  const read = async (namespace: string): Promise<readonly JsonObject[]> =>
    objectsAt(await observer.prepare("GET", quotasIn(namespace)), "items").filter(
      (quota) => objectAt(quota, "spec")["hard"] !== undefined,
    );
  for (const namespace of namespaces.values())
    for (const quota of await read(namespace))
      await observer.prepare("PATCH", `${quotasIn(namespace)}/${nameIn(quota)}/status`, { status: { used: null } });
  const waiting = new Set(namespaces.values());
  await observer.server.runQuotaController(async () => {
    for (const namespace of waiting) {
      if ((await read(namespace)).some((quota) => objectAt(quota, "status")["used"] === undefined)) return false;
      waiting.delete(namespace);
    }
    return true;
  });
  for (const [name, namespace] of namespaces) {
    const stored = (await read(namespace)).flatMap((quota) => {
      const used = Object.keys(objectAt(quota, "status", "used")).map(
        (key) => `${key}=${stringAt(quota, "status", "used", key)}`,
      );
      return used.filter((text) => !text.endsWith("=0")).map((text) => `ResourceQuota ${nameIn(quota)} ${text}`);
    });
    observer.note(`${name}: counted`, { stored });
  }
}
