// `metrics.k8s.io`: current node and pod usage for `kubectl top` and autoscalers. Each kubelet's summary is fetched on
// demand and cached for a few seconds. An unresponsive node is omitted, as metrics-server does.
import {
  childAt,
  formatTime,
  type JsonObject,
  type Kind,
  type KindTable,
  type KubeObject,
  notFound,
  numberAt,
  objectsAt,
  parseTime,
  serviceUnavailable,
  stringAt,
} from "@keelson/api";
import { parseListOptions } from "@keelson/rest";
import type { ClientTls } from "@keelson/ports";
import { kubeletOf } from "../egress/kubelet.ts";
import { fetchJson } from "../egress/fetch-bytes.ts";
import { metricsKubeletsAtOnce } from "../limits.ts";
import { type Answer, answerFailure, answerObject } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { KindHandlers } from "../rest/kind-hooks.ts";
import { readPage, type ReadStateParts } from "../rest/read-state.ts";
import { selectorOf } from "../rest/selectors.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { ApiserverWorld } from "../world.ts";
import type { NodeSummaries } from "./node-summaries.ts";

export type MetricsApiParts = ReadStateParts & {
  readonly config: { readonly kubeletTls: ClientTls | undefined };
  readonly kinds: () => KindTable;
  readonly nodeSummaries: NodeSummaries;
  readonly objects: ObjectStore;
  readonly world: Pick<ApiserverWorld, "clock" | "httpClient" | "telemetry">;
};

/** The kubelets' sampling interval. */
const windowText = "10s";

export const metricsHandlers: KindHandlers<MetricsApiParts> = { verbs: { get: serveMetrics, list: serveMetrics } };

async function serveMetrics(parts: MetricsApiParts, context: RequestContext, kind: Kind): Promise<Answer> {
  const { info } = context;
  const subject = parts.kinds().byResource("", "v1", kind.resource);
  const options = parseListOptions(context.query, false);
  if (!options.ok) return answerFailure(options.status);
  if (subject === undefined) return answerFailure(notFound(kind, info.name));
  const selector = selectorOf(subject, options.value, info);
  if (!selector.ok) return answerFailure(selector.status);
  const page = await readPage(
    parts,
    { kind: "any" },
    {
      kind: subject,
      namespace: info.namespace,
      start: "",
      limit: 0,
      selector: selector.value,
    },
  );
  if (!page.ok) return answerFailure(page.status);
  const objects = page.value.objects.map(({ object }) => object);
  const nodeOf = (object: KubeObject): string =>
    kind.resource === "nodes" ? (object.metadata.name ?? "") : stringAt(object, "spec", "nodeName");
  const summaries = await summariesOf(parts, new Set(objects.map(nodeOf).filter((name) => name !== "")));
  const found = objects.flatMap((object) => metricsOf(kind, object, summaries.get(nodeOf(object))) ?? []);
  if (info.verb === "list")
    return answerObject({
      kind: kind.listKind,
      apiVersion: `${kind.group}/${kind.version}`,
      metadata: {},
      items: found,
    });
  if (objects.length === 0) return answerFailure(notFound(kind, info.name));
  return found[0] === undefined
    ? answerFailure(serviceUnavailable(`no metrics are available yet for ${kind.resource} "${info.name}"`))
    : answerObject(found[0]);
}

function metricsOf(kind: Kind, object: KubeObject, summary: JsonObject | undefined): object | undefined {
  const { name = "", namespace, labels, creationTimestamp } = object.metadata;
  const metadata = { name, ...(namespace === undefined ? {} : { namespace }), labels, creationTimestamp };
  const shared = { kind: kind.kind, apiVersion: `${kind.group}/${kind.version}`, metadata, window: windowText };
  if (summary === undefined) return undefined;
  if (kind.resource === "nodes") {
    const measured = usageOf(childAt(summary, "node"));
    return measured === undefined ? undefined : { ...shared, timestamp: measured.timestamp, usage: measured.usage };
  }
  const stats = objectsAt(summary, "pods").find((pod) => stringAt(pod, "podRef", "uid") === object.metadata.uid);
  const containers = objectsAt(stats, "containers").map((container) => ({
    name: stringAt(container, "name"),
    measured: usageOf(container),
  }));
  const [first] = containers;
  // Omit a partly measured pod, which would under-report its usage.
  if (first?.measured === undefined || containers.some(({ measured }) => measured === undefined)) return undefined;
  return {
    ...shared,
    timestamp: first.measured.timestamp,
    containers: containers.map((container) => ({ name: container.name, usage: container.measured?.usage })),
  };
}

type Measured = { readonly timestamp: string; readonly usage: { readonly cpu: string; readonly memory: string } };

function usageOf(stats: JsonObject | undefined): Measured | undefined {
  const [cpu, memory] = [childAt(stats, "cpu"), childAt(stats, "memory")];
  const [nanoCores, bytes] = [numberAt(cpu, "usageNanoCores"), numberAt(memory, "workingSetBytes")];
  if (nanoCores === undefined || bytes === undefined) return undefined;
  const timestamp = formatTime(parseTime(stringAt(cpu, "time")) ?? 0);
  return { timestamp, usage: { cpu: `${nanoCores}n`, memory: `${Math.ceil(bytes / 1024)}Ki` } };
}

async function summariesOf(
  parts: MetricsApiParts,
  nodes: ReadonlySet<string>,
): Promise<ReadonlyMap<string, JsonObject>> {
  const answers = new Map<string, JsonObject>();
  const waiting = [...nodes];
  const next = async (): Promise<void> => {
    for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
      const summary = await parts.nodeSummaries.get(name, () => ask(parts, name as string));
      if (summary !== undefined) answers.set(name, summary);
    }
  };
  await Promise.all(Array.from({ length: Math.min(metricsKubeletsAtOnce, nodes.size) }, next));
  return answers;
}

/** Undefined if the kubelet does not respond. */
async function ask(parts: MetricsApiParts, node: string): Promise<JsonObject | undefined> {
  const kubelet = kubeletOf(parts.objects, node);
  if (!kubelet.ok) return undefined;
  try {
    const fetch = { origin: kubelet.value, target: "/stats/summary", tls: parts.config.kubeletTls };
    return (await fetchJson(parts.world, fetch)) as JsonObject;
  } catch (error) {
    parts.world.telemetry.logger.log("warn", "failed to fetch metrics from a kubelet", { node, cause: error });
    return undefined;
  }
}
