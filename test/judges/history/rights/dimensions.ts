// What a series of runs must have produced. A judge whose users were denied everything would find no leak either.
import { historyParameters, historyRoutes } from "../../../../services/apiserver/src/history/serve-history.ts";
import { lineParameters } from "../../../../services/apiserver/src/logs/read-lines.ts";
import { logRoutes } from "../../../../services/apiserver/src/logs/serve-logs.ts";
import { dashboardParameters } from "./dashboard.ts";
import { telling } from "./inspector.ts";
import { pastRequests } from "./requests.ts";

/** From the routers' own tables. */
export const servedRoutes: readonly string[] = [...historyRoutes.keys(), ...logRoutes.keys()];

const routes = [
  ...servedRoutes,
  ...Object.keys(pastRequests),
  ...Object.keys(dashboardParameters).map((name) => `dashboard ${name}`),
];

/** Their answers hold nothing of any object. */
const withoutData =
  /tags|retention|get revisions|chunks|revisionAt|terminal|controlPlane|perform|list problems|clusterProblems|incidents|outages/;

/** A handful of runs reaches these. */
export const commonDimensions: readonly string[] = [
  ...routes.map((route) => `${route}: answers`),
  ...servedRoutes.filter((route) => !withoutData.test(route)).map((route) => `${route}: answers with data`),
  ...[200, 403, 404].map((code) => `answers with status ${code}`),
  ...[
    "answers with data for a kubelet",
    "requests cancelled",
    "bindings revoked",
    "namespaces replaced",
    "histories archived",
  ],
  ...["objects deleted", "objects created again", "rules on a name", "rules on a subresource"],
  ...["changes that were due and delivered", "log lines that were due and delivered"],
  ...[
    "changes that were withheld",
    "changes that were due by name",
    "exact lists that were due",
    "exact lists that were withheld",
  ],
  ...["clients that must list again", "secrets followed across a change", "logs of deleted pods that were due"],
  ...["ServiceAccounts replaced", "aggregated roles", "roles changed", "subjects changed"],
];

/** A series of this many runs must reach all dimensions. */
export const seedsForAllDimensions = 200;

export const allDimensions: readonly string[] = [
  ...commonDimensions,
  ...[...routes, "open streams"]
    .filter((route) => !withoutData.test(route))
    .map((route) => `${route}: answers with data`),
  ...[...historyParameters].map((name) => `history parameter ${name}`),
  ...[...lineParameters].map((name) => `list lines parameter ${name}`),
  ...telling.map((field) => `answers with ${field}`),
  ...["operator", "flux", "helm"].map((program) => `writes by ${program}`),
  ...["compactions", "answers with status 410", "earlier namespaces read with a cluster-wide right"],
  ...["list changes", "list diffs", "list blames", "list states", "list records", "list undoplans", "watch feed"].map(
    (route) => `${route}: answers that say what is withheld`,
  ),
  ...["User", "Group", "ServiceAccount"].flatMap((kind) =>
    ["one namespace", "all namespaces"].map((where) => `bindings of a ${kind} in ${where}`),
  ),
];

export function addCounts(totals: Map<string, number>, counts: ReadonlyMap<string, number>): void {
  for (const [name, count] of counts) totals.set(name, (totals.get(name) ?? 0) + count);
}

export function stayedAtZero(dimensions: readonly string[], totals: ReadonlyMap<string, number>): readonly string[] {
  return [...new Set(dimensions)].filter((name) => (totals.get(name) ?? 0) === 0);
}
