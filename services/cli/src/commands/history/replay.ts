// `keelson replay POD`: runs a past scheduling decision again, and shows each node's filters and scores.
import { fieldAt, type JsonObject, type Pod, textAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Query } from "@keelson/control";
import { type Change, requireNotErased, type StoredObject } from "@keelson/history";
import {
  type ClusterObjects,
  defaultProfile,
  explainScheduling,
  type NodeVerdict,
  type SchedulingProfile,
} from "@keelson/scheduling";
import type { Connection } from "../../history/connection.ts";
import { fileFlag, historyCommand, namespaceFlag, scopeOf, onlyObject } from "../../history/history-command.ts";
import type { Output, Span } from "../../history/output.ts";
import { printLimits } from "../../history/recording-limits.ts";

export const replayCommand = historyCommand({
  name: "replay",
  summary: "run a past scheduling decision again, with each node's filters and scores",
  usage: "pod/NAME",
  description: `It runs the scheduler's own code on the cluster as it was just before the pod was bound, or as it is now if the pod is still
unscheduled. Nothing is written. Pods whose binding was in flight and the choice among nodes with equal scores are not in the history,
so the result can differ from the decision.`,
  flags: {
    ...namespaceFlag,
    ...fileFlag,
    at: { kind: "string", default: undefined, help: "use the cluster at this revision, time, time ago or tag instead" },
    weight: { kind: "list", default: [], help: "PLUGIN=N: give a score plug-in another weight; 0 turns it off" },
  },
  args: [1, 2],
  run: async ({ values, args, connection, output }) => {
    const object = onlyObject(args);
    const scope = scopeOf(connection, object.includes("/") ? object : `pod/${object}`, values);
    const profile = profileWith(values.weight);
    await requireWholeCluster(connection);
    const { pod, binding, revision: decided } = await decisionOf(connection, scope);
    const revision = values.at === undefined ? decided : await connection.revisionOf(values.at);
    await printLimits(connection, output, { since: revision, until: revision });
    const nodes = explainScheduling(await clusterAt(connection, revision), pod as unknown as Pod, profile);
    const boundTo = textAt(binding?.after, "spec", "nodeName") || undefined;
    const best = nodes.filter(({ total }) => total !== undefined && total === nodes[0]?.total).map(({ node }) => node);
    if (output.isJson) {
      output.json({ revision, boundTo, best, nodes });
      return 0;
    }
    printNodes(output, nodes, profile, boundTo);
    output.line();
    output.line(
      `At revision ${revision}, `,
      best.length === 0 ? ["red", "no node fits"] : `${best.slice(0, 5).join(" or ")} scores highest`,
      ".",
    );
    if (binding !== undefined)
      output.line(`Revision ${binding.revision} bound the pod to `, ["bold", boundTo ?? ""], ".");
    return 0;
  },
});

function profileWith(weights: readonly string[]): SchedulingProfile {
  const names = defaultProfile.scores.map(({ name }) => name);
  const given = new Map<string, number>();
  for (const text of weights) {
    const [, word = "", weight] = /^(\w+)=(\d{1,3})$/.exec(text) ?? [];
    const name = names.find((one) => one.toLowerCase() === word.toLowerCase());
    if (name === undefined) throw new AppError("cli.usage", `--weight takes PLUGIN=N, with one of ${names.join(", ")}`);
    given.set(name, Number(weight));
  }
  const scores = defaultProfile.scores.map((plugin) => ({
    ...plugin,
    weight: given.get(plugin.name) ?? plugin.weight,
  }));
  return { ...defaultProfile, scores: scores.filter(({ weight }) => weight > 0) };
}

/** With only some of the pods, the scores would be wrong. */
async function requireWholeCluster(connection: Connection): Promise<void> {
  for (const resource of ["nodes", "pods"]) {
    const review = {
      apiVersion: "authorization.k8s.io/v1",
      kind: "SelfSubjectAccessReview",
      spec: { resourceAttributes: { verb: "get", resource } },
    };
    const { body } = await connection.api.send(
      "POST",
      "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
      review,
    );
    if (fieldAt(body, "status", "allowed") !== true)
      throw new AppError(
        "cli.history",
        "a scheduling decision depends on all nodes and all pods, and you may not get them",
      );
  }
}

type Decision = { readonly pod: JsonObject; readonly binding: Change | undefined; readonly revision: number };

async function decisionOf(connection: Connection, scope: Query): Promise<Decision> {
  const until = await connection.revisionOf("now");
  let unbound: Decision | undefined;
  for await (const change of connection.items<Change>("changes", { ...scope, until, patch: true })) {
    const { before, after, revision } = change;
    if (change.ref.resource !== "pods") throw new AppError("cli.usage", "replay takes a pod: keelson replay pod/web-1");
    if (before !== undefined && change.fields.includes("spec.nodeName"))
      return { pod: before, binding: change, revision: revision - 1 };
    const stored = after ?? before;
    const pod = stored && whole({ ref: change.ref, object: stored });
    if (pod !== undefined && textAt(pod, "spec", "nodeName") === "")
      unbound ??= { pod, binding: undefined, revision: after === undefined ? revision - 1 : until };
    if (change.type === "create") break;
  }
  if (unbound !== undefined) return unbound;
  throw new AppError("cli.history", `the history has no scheduling decision about ${String(scope["object"])}`);
}

/** What is left of an erased version would count as an object that needs nothing. */
function whole({ ref, object }: StoredObject): JsonObject {
  requireNotErased(ref, object);
  return object;
}

async function clusterAt(connection: Connection, until: number): Promise<ClusterObjects> {
  const list = async <Kind>(object: string): Promise<readonly Kind[]> =>
    (await Array.fromAsync(connection.items<StoredObject>("states", { object, until, limit: 1_000 }))).map(
      (one) => whole(one) as Kind,
    );
  return {
    nodes: await list("nodes"),
    pods: await list("pods"),
    services: await list("services"),
    namespaces: await list("namespaces"),
    claims: await list("persistentvolumeclaims"),
    volumes: await list("persistentvolumes"),
    storageClasses: await list("storageclasses"),
    csiNodes: await list("csinodes"),
    csiDrivers: await list("csidrivers"),
    capacities: await list("csistoragecapacities"),
    attachments: await list("volumeattachments"),
  };
}

function printNodes(
  output: Output,
  nodes: readonly NodeVerdict[],
  profile: SchedulingProfile,
  boundTo: string | undefined,
): void {
  const plugins = profile.scores.filter(({ name }) => nodes.some(({ scores }) => scores[name] !== undefined));
  const rows = nodes.map(({ node, total, scores, rejections }): Span[] => [
    node === boundTo ? ["bold", node] : node,
    total === undefined ? "-" : String(total),
    ...plugins.map(({ name }) => String(scores[name] ?? "-")),
    rejections.length === 0
      ? ["green", "fits"]
      : ["red", rejections.map(({ plugin, reasons }) => `${plugin}: ${reasons.join(", ")}`).join("; ")],
  ]);
  output.table([["NODE", "TOTAL", ...plugins.map(({ name, weight }) => `${name}×${weight}`), "FILTERS"], ...rows]);
}
