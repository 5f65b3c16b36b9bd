// Upstream's control plane with three simulated nodes, on which every pod starts, every Job succeeds and every claim gets a disk.
import { execFile, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock } from "@keelson/adapters/node";
import { changed, type EndpointSlice, type KubeObject, resources, type ResourceType } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { type ApiClient, createInformers, createPatientClient, type Informers, loadKubeconfig } from "@keelson/control";
import { manifest, node, patched } from "@keelson/plan/testing";
import type { Scope } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { startControlPlane } from "../bench/upstream/control-planes.ts";
import { eventually } from "../e2e/local-cluster.ts";
import { runKubelets } from "../plan/kubelets.ts";

/** A running cluster. `run` starts a program with its kubeconfig, and `rest` waits until no pod has changed for a while. */
export type Upstream = {
  readonly client: ApiClient;
  readonly kubeconfig: string;
  readonly run: (program: string, args: readonly string[]) => Promise<{ code: number; output: string; errors: string }>;
  readonly rest: () => Promise<void>;
  /** Returns the Services, as `NAMESPACE/NAME`, that have lost their last ready endpoint since the last call. */
  readonly takeInterrupted: () => readonly string[];
};

const quietMs = 5_000;
const waitMsMax = 120_000;
const provisioner = "disk.example.com";

/** Runs this program again with `--isolated`, in a network namespace that has only loopback. Returns its exit code. */
export function runIsolated(): number {
  const again = [process.execPath, ...process.argv.slice(1), "--isolated"];
  const script = 'ip link set lo up && exec "$@"';
  return spawnSync("unshare", ["--net", "sh", "-c", script, "sh", ...again], { stdio: "inherit" }).status ?? 1;
}

/** Starts the cluster, and stops it when `use` has ended. */
export async function withUpstream<Result>(use: (upstream: Upstream) => Promise<Result>): Promise<Result> {
  const plane = await startControlPlane("kubernetes", { controllerManager: { "leader-elect": "false" } });
  const clock = createNodeClock();
  const config = loadKubeconfig(plane.kubeconfig, (path) => readFileSync(path, "utf8"));
  const client = createPatientClient({ http: createNodeHttpClient(), clock, config, userAgent: "kubelet" });
  const scope = createScope("helm", {
    clock,
    onFailure: (path, error) => process.stderr.write(`${path}: ${String(error)}\n`),
  });
  try {
    const informers = createInformers({ client, clock, prng: createPrng(1), logger: silentTelemetry.logger });
    runKubelets(client, informers, scope, new Set());
    finishJobs(client, informers, scope);
    provisionDisks(client, informers, scope);
    const takeInterrupted = followInterruptions(informers);
    let activeMs = 0;
    informers.of(resources.pods).onChange(() => (activeMs = Date.now()));
    informers.start(scope);
    const create = (type: ResourceType, object: object) => client.create(type, object as KubeObject);
    const linux = {
      metadata: { labels: { "kubernetes.io/os": "linux" } },
      status: { capacity: { "ephemeral-storage": "100Gi" } },
    };
    for (const name of ["a", "b", "c"]) await create(resources.nodes, patched(node(name, name, "16"), linux));
    const metadata = { annotations: { "storageclass.kubernetes.io/is-default-class": "true" } };
    await create(
      resources.storageclasses,
      manifest("storage.k8s.io/v1 StorageClass", "disk", { metadata, provisioner }),
    );
    await create(
      resources.csidrivers,
      manifest("storage.k8s.io/v1 CSIDriver", provisioner, { spec: { attachRequired: false } }),
    );
    const rest = async (): Promise<void> => {
      await sleep(quietMs);
      await eventually("the cluster at rest", async () => Date.now() - activeMs > quietMs, waitMsMax);
    };
    await rest();
    const env = {
      ...process.env,
      KUBECONFIG: plane.kubeconfig,
      KUBECACHEDIR: join(dirname(plane.kubeconfig), "cache"),
    };
    const run: Upstream["run"] = (program, args) =>
      new Promise((resolve) => {
        execFile(program, args, { env, maxBuffer: 1 << 28 }, (error, output, errors) =>
          resolve({ code: Number(error?.code ?? 0), output, errors }),
        );
      });
    return await use({ client, kubeconfig: plane.kubeconfig, run, rest, takeInterrupted });
  } finally {
    await scope.stop();
    client.close();
    await plane.stop();
  }
}

function followInterruptions(informers: Informers): Upstream["takeInterrupted"] {
  const served = new Set<string>();
  const interrupted = new Set<string>();
  const serviceOf = ({ metadata }: EndpointSlice): string =>
    `${metadata.namespace}/${metadata.labels?.["kubernetes.io/service-name"]}`;
  const slices = informers.of(resources.endpointslices);
  slices.onChange((change) => {
    const service = serviceOf(changed(change));
    const isServed = slices
      .list()
      .some((slice) => serviceOf(slice) === service && slice.endpoints?.some(({ conditions }) => conditions?.ready));
    if (isServed) served.add(service);
    else if (served.delete(service)) interrupted.add(service);
  });
  return () => {
    const services = [...interrupted];
    interrupted.clear();
    return services;
  };
}

function finishJobs(client: ApiClient, informers: Informers, scope: Scope): void {
  informers.of(resources.pods).onChange(({ key, object: pod }) => {
    if (pod?.status?.phase !== "Running" || pod.spec?.restartPolicy === "Always") return;
    const patch = { status: { phase: "Succeeded" } };
    scope.run(
      "finish",
      async () => void (await client.patch(resources.pods, key, patch, { type: "merge", subresource: "status" })),
    );
  });
}

function provisionDisks(client: ApiClient, informers: Informers, scope: Scope): void {
  informers.of(resources.persistentvolumeclaims).onChange(({ object: claim, previous }) => {
    if (claim === undefined || previous !== undefined) return;
    const { name, namespace, uid } = claim.metadata;
    const spec = {
      accessModes: claim.spec?.accessModes,
      capacity: claim.spec?.resources?.requests,
      claimRef: { name, namespace, uid },
      csi: { driver: provisioner, volumeHandle: uid },
      persistentVolumeReclaimPolicy: "Delete",
      storageClassName: "disk",
    };
    const metadata = { name: `pvc-${uid}`, annotations: { "pv.kubernetes.io/provisioned-by": provisioner } };
    const volume = { apiVersion: "v1", kind: "PersistentVolume", metadata, spec } as KubeObject;
    scope.run("provision", async () => void (await client.create(resources.persistentvolumes as ResourceType, volume)));
  });
}
