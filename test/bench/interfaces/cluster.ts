// A local cluster with simulated nodes, for the commands, the history's routes, `keelson/feed` and the dashboard. The small input
// is 20 Deployments of five pods that were each rolled out twice, with a Service and a Secret each, and 100 edits of a ConfigMap.
import { join } from "node:path";
import { must } from "@keelson/base";
import { follow } from "@keelson/change-feed/library";
import { eventually, smallControlPlane, startLocalCluster } from "../../e2e/local-cluster.ts";
import { type ApiClient, adminKeys, connect } from "../apiserver/client.ts";
import { repeat } from "../apiserver/repeat.ts";
import { commandOperations } from "./commands.ts";
import { configMap, deployment, secret, service } from "./objects.ts";
import { openPages } from "./pages.ts";
import type { Operation, Place, Subject } from "./timing.ts";

const small = { deployments: 20, replicas: 5, edits: 100 } as const;
const flags = [...smallControlPlane, "--nodes=50", "--runtime=hollow", "--disable=dns,ingress,metrics"];
const core = "/api/v1/namespaces/shop";
const deployments = "/apis/apps/v1/namespaces/shop/deployments";
const rolloutLimitMs = 300_000;

type Rollout = {
  readonly metadata: { readonly generation: number };
  readonly status: Readonly<
    Partial<Record<"observedGeneration" | "replicas" | "updatedReplicas" | "readyReplicas", number>>
  >;
};

export async function clusterSubject({ directory, portBase }: Place): Promise<Subject> {
  const cluster = await startLocalCluster([...flags, `--port-base=${portBase}`], join(directory, ".keelson"));
  const { report, dataDir } = cluster;
  const api = connect(must(report.apiservers[0], "it has an API server"), adminKeys(dataDir));
  const pages = await openPages(must(report.dashboard, "it has a dashboard"), directory);
  let units = 0;
  return {
    name: "keelson",
    growTo: async (size) => {
      if (units === 0) {
        await api.ask("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
        await api.ask("POST", `${core}/configmaps`, configMap("settings", 0, 10));
        await api.ask("POST", "/apis/history.keelson.io/v1/tags?name=start");
      }
      await addUnits(api, units, size);
      units = size;
      const feed = (): Promise<void> => readSnapshot(must(report.kubeconfig, "it has a kubeconfig"));
      return [
        ...historyOperations(api),
        { name: "keelson/feed: a snapshot", call: feed },
        ...(await pages.operations()),
        ...(await commandOperations(cluster, directory, size)),
      ];
    },
    stop: async () => {
      api.close();
      await pages.close();
      await cluster.down();
    },
  };
}

async function addUnits(api: ApiClient, from: number, to: number): Promise<void> {
  const first = from * small.deployments;
  const count = (to - from) * small.deployments;
  const app = (i: number, version: number): object => deployment(`app-${first + i}`, version, 4, small.replicas);
  await repeat(count, (i) => api.ask("POST", `${core}/services`, service(first + i)));
  await repeat(count, (i) => api.ask("POST", `${core}/secrets`, secret(first + i)));
  await repeat(count, (i) => api.ask("POST", deployments, app(i, 1)));
  await rolledOut(api);
  await repeat(count, (i) => api.ask("PUT", `${deployments}/app-${first + i}`, app(i, 2)));
  await rolledOut(api);
  const edit = (i: number): object => configMap("settings", from * small.edits + i + 1, 10);
  await repeat((to - from) * small.edits, (i) => api.ask("PUT", `${core}/configmaps/settings`, edit(i)), 1);
}

async function rolledOut(api: ApiClient): Promise<void> {
  const isDone = ({ metadata, status }: Rollout): boolean =>
    status.observedGeneration === metadata.generation &&
    [status.replicas, status.updatedReplicas, status.readyReplicas].every((count) => count === small.replicas);
  const areDone = async (): Promise<boolean> =>
    (JSON.parse(String((await api.ask("GET", deployments)).body)) as { items: Rollout[] }).items.every(isDone);
  await eventually("the rollouts", areDone, rolloutLimitMs);
}

function historyOperations(api: ApiClient): readonly Operation[] {
  const paths = [
    "changes?",
    "changes?all=true",
    "changes?by=nobody",
    "changes?object=deploy/app-0",
    "revisions/start?",
    "diffs?since=start",
    "blames?object=configmap/settings",
    "explanations?object=deploy/app-0",
    "diagnoses?object=deploy/app-0",
    "events?text=nothing",
    "states?until=now",
    "records?since=start",
    "retention?",
    "tags?",
  ];
  const route = (path: string, scope: string): Operation => ({
    name: `history: ${path.replace(/\?$/, "")}`,
    call: () => repeat(1, () => api.ask("GET", `/apis/history.keelson.io/v1/${path}${scope}`)),
  });
  return [
    ...paths.map((path) => route(path, "&namespace=shop")),
    ...["problems", "incidents"].map((path) => route(path, "")),
  ];
}

async function readSnapshot(kubeconfig: string): Promise<void> {
  for await (const event of follow({ kubeconfig, signal: AbortSignal.timeout(rolloutLimitMs) }))
    if (event.type === "synced") return;
}
