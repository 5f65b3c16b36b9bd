// Serves `usage`, the CPU and memory of pods or nodes over time, and `scrapetargets`, the kubelets that the metrics database
// scrapes. Every user may call the history API, so each is authorized here as the request that shows the same things today.
import { type KindTable, numberAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import { builtinRef } from "@keelson/history";
import { type Attributes, first, forbiddenMessage } from "@keelson/rest";
import { currentNamespace, holdsInAllNamespaces } from "../auth/namespace-scope.ts";
import { cachedNodes } from "../cache/cached-nodes.ts";
import { metricsGroup } from "../catalog/metrics-kinds.ts";
import { kubeletOf } from "../egress/kubelet.ts";
import { type MonitoringAccess, monitoringHeaders } from "../egress/monitoring-headers.ts";
import { indexIfAny, readableSinceMs } from "../past/deleted-objects.ts";
import { type PastParts, PastPermissions, readVerbs } from "../past/past-permissions.ts";
import { attributesOf, type RequestContext } from "../request/request-context.ts";
import type { ApiserverWorld } from "../world.ts";
import { usageFromDatabase } from "./from-database.ts";
import { type Kubelet, type KubeletsParts, usageFromKubelets } from "./from-kubelets.ts";
import { parseUsageQuery, usageParameters, type UsageQuery } from "./usage-query.ts";

export type UsageParts = KubeletsParts &
  PastParts & {
    readonly config: { readonly monitoring: MonitoringAccess & { readonly databaseUrl: string | undefined } };
    readonly world: Pick<ApiserverWorld, "files">;
    readonly kinds: () => KindTable;
  };

/** Throws AppError `history.bad-request` or `history.forbidden`. */
export async function readUsage(parts: UsageParts, context: RequestContext): Promise<object> {
  const unknown = context.query.keys().find((name) => name !== "" && !usageParameters.has(name));
  if (unknown !== undefined) throw new AppError("history.bad-request", `unknown parameter ${JSON.stringify(unknown)}`);
  const parsed = parseUsageQuery((name) => first(context.query, name), parts.kinds(), context.startedMs);
  const { resource, namespace } = parsed;
  const asked = await requireList(parts, context, { group: metricsGroup, resource, namespace });
  const query = (await holdsInAllNamespaces(parts.authorizer, asked))
    ? parsed
    : { ...parsed, notBeforeMs: currentNamespace(parts.objects, namespace)?.createdMs ?? Infinity };
  const notBeforeMsOf = await startsOfSeries(parts, context, query);
  const axis = { stepMs: query.stepMs, timesMs: query.timesMs };
  const { databaseUrl } = parts.config.monitoring;
  let why = "There is no metrics database";
  try {
    if (databaseUrl !== undefined) {
      const database = { url: databaseUrl, headers: monitoringHeaders(parts.world, parts.config.monitoring) };
      const table = await usageFromDatabase(parts.world, database, query);
      return { source: "database", note: "", ...axis, ...table.result(notBeforeMsOf) };
    }
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    why = `The metrics database did not answer (${error.code})`;
  }
  const { table, notes } = await usageFromKubelets(parts, kubeletsOf(parts), query, () => context.response.closed);
  const note = [`${why}, so only the last 15 minutes are known.`, ...notes].join(" ");
  return { source: "recent", note, ...axis, ...table.result(notBeforeMsOf) };
}

/** The usage of a deleted pod or node is readable only for a user who could read it when that last existed. */
async function startsOfSeries(
  parts: UsageParts,
  { user }: RequestContext,
  { resource, namespace }: UsageQuery,
): Promise<(name: string) => number> {
  const permissions = new PastPermissions(parts, user);
  const whole = await permissions.wholePastIn(namespace);
  if (whole.since === 0) return () => -Infinity;
  if (!whole.isEmpty) return () => currentNamespace(parts.objects, namespace)?.createdMs ?? Infinity;
  const permission = await permissions.of({ verbs: readVerbs, group: metricsGroup, resource, namespace });
  const index = await indexIfAny(parts);
  return (name) => readableSinceMs(parts, builtinRef(resource, namespace, name), { index, held: permission(name) });
}

/** In the format of Prometheus' HTTP service discovery. */
export async function readScrapeTargets(parts: UsageParts, context: RequestContext): Promise<object> {
  await requireList(parts, context, { group: "", resource: "nodes", namespace: "" });
  return kubeletsOf(parts).map(({ node, url }) => ({ targets: [url.replace("https://", "")], labels: { node } }));
}

/** Throws AppError `history.forbidden` unless the caller may list that resource. */
export async function requireList(
  { authorizer }: UsageParts,
  { info, user }: RequestContext,
  about: { readonly group: string; readonly resource: string; readonly namespace: string },
): Promise<Attributes> {
  const asked = { ...attributesOf(info, user), ...about, verb: "list", version: "*", name: "", nodeName: "", path: "" };
  if (!(await authorizer.ask(asked)).allowed) throw new AppError("history.forbidden", forbiddenMessage(asked));
  return asked;
}

/** The nodes of a simulated fleet have no kubelet, and no port. */
function kubeletsOf(parts: UsageParts): readonly Kubelet[] {
  return cachedNodes(parts.cache).flatMap((object) => {
    const node = object.metadata.name ?? "";
    const port = numberAt(object, "status", "daemonEndpoints", "kubeletEndpoint", "Port");
    const url = kubeletOf(parts.objects, node);
    return url.ok && port ? { node, url: url.value } : [];
  });
}
