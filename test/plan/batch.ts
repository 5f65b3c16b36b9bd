// Runs cases side by side on a new upstream control plane: sets them up, plans each change, and then makes all changes
// with kubectl.
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock } from "@keelson/adapters/node";
import { conditionOf, resources, type ResourceType, stringAt } from "@keelson/api";
import { createPrng, must } from "@keelson/base";
import { ApiTransport, createInformers, createPatientClient, type Informers, loadKubeconfig } from "@keelson/control";
import { type Change, planChange, type Send } from "@keelson/plan";
import type { Report } from "@keelson/plan/report";
import { type Manifest, manifest } from "@keelson/plan/testing";
import type { HttpClientResponse } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { startControlPlane } from "../bench/upstream/control-planes.ts";
import { eventually } from "../e2e/local-cluster.ts";
import type { Case } from "./cases.ts";
import { compare, type Comparison } from "./compare.ts";
import { findingsIn, newFindingsOf } from "./findings.ts";
import { runKubelets } from "./kubelets.ts";
import { observe, observedTypes } from "./observe.ts";

/** `newFindings` is what the model of findings says about the real cluster after the change, and did not say before. */
export type Result = Comparison & {
  readonly one: Case;
  readonly report: Report;
  readonly newFindings: readonly string[];
};

/** Longer than the scheduler's backoff and a Job's first one. */
const quietMs = 25_000;
const waitMsMax = 600_000;
/** A controller's delays double, so one that has failed for a minute tries again within this time. */
const backoffMsMax = 180_000;

/** Upstream's timings are shortened, which changes how long things take but not what happens. */
const shortened = {
  apiserver: { "default-unreachable-toleration-seconds": 5, "default-not-ready-toleration-seconds": 5 },
  controllerManager: {
    "node-monitor-grace-period": "40s",
    "node-eviction-rate": 100,
    "resource-quota-sync-period": "5s",
    "leader-elect": "false",
  },
};

/** `runs` is as `--runs` of `keelson plan`. */
export async function runBatch(
  cases: readonly Case[],
  { portBase, runs }: { portBase: number; runs: number | undefined },
): Promise<readonly Result[]> {
  const plane = await startControlPlane("kubernetes", { portBase, ...shortened });
  const [clock, http] = [createNodeClock(), createNodeHttpClient()];
  const config = loadKubeconfig(plane.kubeconfig, (path) => readFileSync(path, "utf8"));
  const client = createPatientClient({ http, clock, config, userAgent: "kubelet" });
  const transport = new ApiTransport(config, { http, clock, headers: {}, timeoutMs: 60_000 });
  const scope = createScope("batch", {
    clock,
    onFailure: (path, error) => process.stderr.write(`${path}: ${String(error)}\n`),
  });
  try {
    const informers = createInformers({ client, clock, prng: createPrng(1), logger: silentTelemetry.logger });
    for (const type of [...observedTypes, resources.nodes]) informers.of(type as ResourceType);
    const rest = restDetector(informers);
    const lost = new Set<string>();
    runKubelets(client, informers, scope, lost);
    informers.start(scope);
    const kubectl = kubectlOf(plane.kubeconfig);
    await setUp(kubectl, informers, cases);
    await rest();
    const planned = [];
    const send = rememberingLists(transport);
    for (const one of cases) planned.push({ one, report: await planChange(changeOf(one), { send, clock, runs }) });
    const findingsBefore = await findingsIn(client, clock);
    const observed = planned.map((entry) => ({ ...entry, factsAfter: observe(informers, entry.one) }));
    for (const node of cases.flatMap(({ action }) => (action.verb === "lose" ? action.nodes : []))) lost.add(node);
    const drains = cases.flatMap(({ action }) =>
      action.verb === "drain" ? [kubectl(["drain", action.node, ...drainFlags])] : [],
    );
    const errors: string[] = [];
    for (const one of cases) errors.push(await perform(kubectl, one));
    await Promise.all(drains);
    const isTainted = (name: string): boolean =>
      informers.get(resources.nodes, name)?.spec?.taints?.some(({ effect }) => effect === "NoExecute") === true;
    await eventually("the taints of the lost nodes", async () => [...lost].every(isTainted), waitMsMax);
    await rest();
    if (await outwaitQuotas(informers, cases)) await rest();
    const findingsAfter = await findingsIn(client, clock);
    return observed.map(({ one, report, factsAfter }, at) => ({
      one,
      report,
      newFindings: newFindingsOf(one, findingsBefore, findingsAfter),
      ...compare(one, report, factsAfter(errors[at] ?? "")),
    }));
  } finally {
    await scope.stop();
    client.close();
    transport.close();
    await plane.stop();
  }
}

/** The cluster is at rest while its cases are planned, so they can share what they list. */
function rememberingLists(transport: ApiTransport): Send {
  const responses = new Map<string, Omit<HttpClientResponse, "body"> & { readonly bytes: Uint8Array }>();
  return async (request) => {
    if (request.method !== "GET") return transport.request(request);
    const key = `${request.headers?.["accept"]} ${request.target}`;
    if (!responses.has(key)) {
      const { status, headers, body } = await transport.request(request);
      responses.set(key, { status, headers, bytes: await buffer(body), cancel: () => undefined });
    }
    const response = must(responses.get(key), "it was just read");
    return { ...response, body: Readable.from([response.bytes]) };
  };
}

const drainFlags = ["--ignore-daemonsets", "--force", "--timeout=70s"];

/** Resolves with the errors, which are empty if it succeeds. */
type Kubectl = (words: readonly string[], objects?: readonly Manifest[]) => Promise<string>;

function kubectlOf(kubeconfig: string): Kubectl {
  const flags = [`--kubeconfig=${kubeconfig}`, `--cache-dir=${join(dirname(kubeconfig), "cache")}`];
  return (words, items) =>
    new Promise((resolve) => {
      const child = execFile("kubectl", [...flags, ...words], (error, _out, errors) =>
        resolve(error === null ? "" : errors || error.message),
      );
      child.stdin?.end(items && JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    });
}

function applyWords(isServerSide: boolean): readonly string[] {
  return ["apply", "-f", "-", `--server-side=${isServerSide}`];
}

/** Workloads come last, when their namespaces admit pods. */
async function setUp(kubectl: Kubectl, informers: Informers, cases: readonly Case[]): Promise<void> {
  const create = async (objects: readonly Manifest[], isServerSide = false): Promise<void> => {
    const errors = objects.length === 0 ? "" : await kubectl(applyWords(isServerSide), objects);
    if (errors !== "") throw new Error(errors);
  };
  await create([
    manifest("scheduling.k8s.io/v1 PriorityClass", "high", { value: 1_000 }),
    manifest("storage.k8s.io/v1 CSIDriver", "disk.example.com", { spec: { attachRequired: false } }),
  ]);
  const isWorkload = ({ apiVersion, kind }: Manifest): boolean =>
    /^(?:apps|batch)\//.test(apiVersion) || kind === "Pod";
  const stage = async (test: (object: Manifest) => boolean): Promise<void> => {
    for (const isServerSide of [false, true])
      await create(
        cases.filter((one) => one.isServerSide === isServerSide).flatMap(({ objects }) => objects.filter(test)),
        isServerSide,
      );
  };
  await stage((object) => !isWorkload(object));
  const isPrepared = async (): Promise<boolean> => {
    const [unprepared] = [
      ...informers.list(resources.nodes).filter(({ spec }) => spec?.taints !== undefined),
      ...informers.list(resources.resourcequotas).filter(({ status }) => status?.used === undefined),
    ];
    if (unprepared !== undefined) throw new Error(`not prepared: ${JSON.stringify(unprepared)}`);
    return true;
  };
  await eventually("nodes and quotas", isPrepared, waitMsMax);
  await stage(({ kind }) => kind === "Pod");
  await stage((object) => isWorkload(object) && object.kind !== "Pod");
}

function changeOf({ name: namespace, action, isServerSide }: Case): Change {
  switch (action.verb) {
    case "apply":
      return {
        kind: "apply",
        objects: action.objects,
        namespace,
        serverSide: isServerSide ? { isForced: false } : undefined,
      };
    case "delete":
      return { kind: "delete", targets: [{ resource: action.resource, namespace, name: action.name }] };
    case "drain":
      return { kind: "drain", node: action.node };
    case "lose":
      return { kind: "lose", selector: action.selector };
  }
}

async function perform(kubectl: Kubectl, { name, action, isServerSide }: Case): Promise<string> {
  if (action.verb === "apply") return kubectl(applyWords(isServerSide), action.objects);
  return action.verb === "delete" ? kubectl(["delete", action.resource, action.name, "-n", name, "--wait=false"]) : "";
}

/**
 * A pod on a lost node never goes, but stops counting towards its quota a minute after its eviction. The controller whose pod that quota
 * rejected tries again only after its backoff, and nothing moves until then. Resolves with whether there was anything to wait for.
 */
async function outwaitQuotas(informers: Informers, cases: readonly Case[]): Promise<boolean> {
  const namespaces = cases.flatMap(({ name, action }) => (action.verb === "lose" ? name : []));
  const isRejected = (): boolean =>
    namespaces
      .flatMap((namespace) => informers.list(resources.replicasets, namespace))
      .some((set) => stringAt(conditionOf(set, "ReplicaFailure"), "message").includes("exceeded quota"));
  const wasRejected = isRejected();
  const endMs = Date.now() + backoffMsMax;
  while (isRejected() && Date.now() < endMs) await sleep(1_000);
  return wasRejected;
}

/** The result resolves when nothing has been created, deleted, placed or started for a while. */
function restDetector(informers: Informers): () => Promise<void> {
  let activeMs = 0;
  for (const type of observedTypes.filter(({ kind }) => kind !== "Event"))
    informers.of(type as ResourceType).onChange(({ kind, object, previous }) => {
      const stage = (pod: unknown): string =>
        JSON.stringify(pod, ["metadata", "deletionTimestamp", "spec", "nodeName", "status", "phase"]);
      if (kind !== "updated" || stage(object) !== stage(previous)) activeMs = Date.now();
    });
  return async () => {
    await sleep(quietMs);
    await eventually("the cluster at rest", async () => Date.now() - activeMs > quietMs, waitMsMax);
  };
}
