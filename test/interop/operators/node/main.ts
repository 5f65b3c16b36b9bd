// An operator for Sites, built on the official JavaScript client. Each Site gets a Deployment, an entry in an index,
// and a status. One replica is the leader; all serve the webhooks.
import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import {
  ApiException,
  AppsV1Api,
  CoordinationV1Api,
  CoreV1Api,
  CustomObjectsApi,
  KubeConfig,
  type KubernetesListObject,
  type KubernetesObject,
  makeInformer,
  PatchStrategy,
  setHeaderOptions,
  type V1Deployment,
} from "@kubernetes/client-node";
import { becomeLeader } from "./leader.ts";
import { deploymentOf, finalizer, group, manager, type Site, statusOf } from "./site.ts";
import { serveWebhooks } from "./webhooks.ts";

const { values: flags } = parseArgs({
  options: {
    port: { type: "string", default: "9443" },
    certificates: { type: "string", default: "certificates" },
  },
});
const home = "site-system";
const config = new KubeConfig();
config.loadFromDefault();
const apps = config.makeApiClient(AppsV1Api);
const core = config.makeApiClient(CoreV1Api);
const objects = config.makeApiClient(CustomObjectsApi);
const merge = setHeaderOptions("Content-Type", PatchStrategy.MergePatch);
const apply = setHeaderOptions("Content-Type", PatchStrategy.ServerSideApply);
const sites = { group, version: "v1", plural: "sites" };

async function reconcile(namespace: string, name: string): Promise<void> {
  const at = { ...sites, namespace, name };
  const site = (await objects.getNamespacedCustomObject(at).catch(whenMissing)) as Site | undefined;
  if (site === undefined) return;
  const { finalizers = [], deletionTimestamp, resourceVersion } = site.metadata;
  const setFinalizers = (list: readonly string[]): Promise<unknown> =>
    objects.patchNamespacedCustomObject({ ...at, body: { metadata: { finalizers: list, resourceVersion } } }, merge);
  const key = `${namespace}.${name}`;
  if (deletionTimestamp !== undefined) {
    if (!finalizers.includes(finalizer)) return;
    await writeIndex(key, null);
    await setFinalizers(finalizers.filter((each) => each !== finalizer));
    return;
  }
  if (!finalizers.includes(finalizer)) {
    // The write triggers another reconcile.
    await setFinalizers([...finalizers, finalizer]);
    return;
  }
  await writeIndex(key, site.spec.image);
  const existing = await apps.readNamespacedDeployment({ namespace, name }).catch(whenMissing);
  const body = deploymentOf(site);
  const owned = { namespace, name, body, fieldManager: manager, force: true };
  const deployment = await apps.patchNamespacedDeployment(owned, apply);
  if (existing === undefined) await tell(site, "Created", `Created deployment ${name}`);
  const status = statusOf(site, deployment, new Date());
  if (status !== site.status) await objects.patchNamespacedCustomObjectStatus({ ...at, body: { status } }, merge);
}

/** The index has no owner reference, so entries are removed by the finalizer. */
async function writeIndex(key: string, image: string | null): Promise<void> {
  const body = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "site-index" }, data: { [key]: image } };
  await core
    .patchNamespacedConfigMap({ namespace: home, name: "site-index", body }, merge)
    .catch(async (error: unknown) => {
      whenMissing(error);
      if (image !== null)
        await core.createNamespacedConfigMap({ namespace: home, body: { ...body, data: { [key]: image } } });
    });
}

async function tell({ apiVersion, kind, metadata }: Site, reason: string, message: string): Promise<void> {
  const { namespace, name, uid } = metadata;
  const now = new Date();
  await core.createNamespacedEvent({
    namespace,
    body: {
      metadata: { generateName: `${name}.` },
      involvedObject: { apiVersion, kind, namespace, name, uid },
      type: "Normal",
      reason,
      message,
      source: { component: manager },
      firstTimestamp: now,
      lastTimestamp: now,
      count: 1,
    },
  });
}

function whenMissing(error: unknown): undefined {
  if (error instanceof ApiException && error.code === 404) return undefined;
  throw error;
}

const waiting = new Set<string>();

/** Watches a kind indefinitely, restarting the watch when it fails. */
function follow<T extends KubernetesObject>(path: string, list: () => Promise<KubernetesListObject<T>>): void {
  const informer = makeInformer<T>(config, path, list);
  const look = ({ metadata }: T): void => void waiting.add(`${metadata?.namespace}/${metadata?.name}`);
  for (const verb of ["add", "update", "delete"] as const) informer.on(verb, look);
  const start = (): void => void informer.start().catch(again);
  const again = (): void => void setTimeout(start, 1_000);
  informer.on("error", again);
  start();
}

serveWebhooks(Number(flags.port), flags.certificates);
await becomeLeader(config.makeApiClient(CoordinationV1Api), home, manager, `${hostname()}_${randomUUID()}`);
follow<Site>(
  `/apis/${group}/v1/sites`,
  () => objects.listClusterCustomObject(sites) as Promise<KubernetesListObject<Site>>,
);
// A Deployment has the name of its Site.
follow<V1Deployment>("/apis/apps/v1/deployments", () => apps.listDeploymentForAllNamespaces());
for (;;) {
  for (const key of waiting) {
    waiting.delete(key);
    const [namespace, name] = key.split("/") as [string, string];
    await reconcile(namespace, name).catch((error: unknown) => {
      process.stderr.write(`${key}: ${String(error)}\n`);
      setTimeout(() => waiting.add(key), 1_000);
    });
  }
  await sleep(100);
}
