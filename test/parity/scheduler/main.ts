// Compares placements with those of upstream's kube-scheduler, which must be on PATH. In each round both programs get
// the same generated configuration file, cluster and pods, one pod at a time. Where several nodes share the best score,
// each must choose one of those.
//   node test/parity/scheduler/main.ts [--seed N] [--rounds N] [--pods N]
import { spawn } from "node:child_process";
import { mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { formatApiVersion, type ObjectLike, type Pod, resources, type ResourceType } from "@keelson/api";
import { createPrng, must } from "@keelson/base";
import { explainScheduling, readSchedulerConfiguration, withVerdict } from "@keelson/scheduling";
import { startServer } from "../../bench/apiserver/servers.ts";
import { endProcess } from "../../harness/end-process.ts";
import { extenderScore, startExtender } from "./extender.ts";
import { extendedResource, namespaces, ownedApp, randomRound, type Round } from "./inputs.ts";

/** `node` is empty if the pod is unschedulable; `why` then has the reasons. */
type Outcome = { readonly pod: Pod; readonly node: string; readonly why: string };

const text = (value: string) => ({ type: "string", default: value }) as const;
const options = { seed: text("1"), rounds: text("5"), pods: text("60"), "port-base": text("23400") };
const { values } = parseArgs({ options });
const print = (line: string): unknown => process.stdout.write(`${line}\n`);
const placementMs = 90_000;
const ourMain = new URL("../../../services/scheduler/src/main.ts", import.meta.url).pathname;
const directory = mkdtempSync(join(tmpdir(), "keelson-scheduler-parity-"));
const configFile = join(directory, "scheduler.json");
const server = await startServer("keelson", directory, Number(values["port-base"]), {
  "disable-admission-plugins": "ServiceAccount,TaintNodesByCondition,StorageObjectInUseProtection",
});
const extender = await startExtender();
const counts = { "one best node": 0, tied: 0, unschedulable: 0, different: 0 };
try {
  for (const namespace of namespaces) await createReplicaSet(namespace);
  for (let index = 0; index < Number(values.rounds); index++) await compare(Number(values.seed) + index);
} finally {
  extender.close();
  await server.stop();
}
print(JSON.stringify(counts));
if (counts.different > 0) print(`The logs are in ${directory}.`);
else rmSync(directory, { recursive: true });
process.exit(counts.different === 0 && counts["one best node"] > 0 ? 0 : 1);

async function compare(seed: number): Promise<void> {
  const base = { kubeconfig: server.kubeconfig, extenderUrl: extender.url };
  const round = randomRound(createPrng(`scheduler ${seed}`), Number(values.pods), base);
  writeFileSync(configFile, JSON.stringify(round.file));
  const { nodes, services, claims, volumes, csiNodes } = round.cluster;
  const objects: readonly (readonly [ResourceType, readonly ObjectLike[]])[] = [
    [resources.nodes, nodes],
    [resources.services, services],
    [resources.persistentvolumeclaims, claims],
    [resources.persistentvolumes, volumes],
    [resources.csinodes, csiNodes],
  ];
  for (const [type, list] of objects) await Promise.all(list.map((object) => send("POST", type, object)));
  const theirs = await schedule(["kube-scheduler", "--secure-port=0"], round, undefined);
  const ours = await schedule([process.execPath, ourMain], round, theirs);
  for (const [type, list] of objects) await Promise.all(list.map((object) => send("DELETE", type, object)));
  for (const [index, their] of theirs.entries()) {
    const our = must(ours[index], "both schedulers got the same pods");
    const best = bestNodes(round, theirs.slice(0, index), their.pod);
    const isTie = best.length > 1 && best.includes(our.node) && best.includes(their.node);
    if (isTie) counts.tied++;
    else if (our.node === their.node && our.why === their.why) counts[our.node ? "one best node" : "unschedulable"]++;
    else {
      counts.different++;
      const { metadata, spec } = their.pod;
      print(`seed ${seed}, ${metadata.name} of ${spec?.schedulerName}: our best are [${best.join()}]`);
      print(`  upstream: ${their.node}${their.why}\n  keelson:  ${our.node}${our.why}`);
    }
  }
  print(`seed ${seed}: ${nodes.length} nodes, ${theirs.length} pods`);
}

/** After each decision the pod is moved to its node in `follow`, so that both runs see the same clusters. */
async function schedule(command: string[], { pods }: Round, follow: Outcome[] | undefined): Promise<Outcome[]> {
  const log = openSync(join(directory, follow === undefined ? "upstream.log" : "keelson.log"), "a");
  const child = spawn(command[0] ?? "", [...command.slice(1), `--config=${configFile}`], {
    stdio: ["ignore", log, log],
  });
  const outcomes: Outcome[] = [];
  try {
    for (const [index, pod] of pods.entries()) {
      let outcome = outcomeOf(await send("POST", resources.pods, pod));
      for (const until = performance.now() + placementMs; outcome.node + outcome.why === ""; await sleep(10)) {
        if (child.exitCode !== null || performance.now() > until) throw new Error(`no decision; see ${directory}`);
        outcome = outcomeOf(await send("GET", resources.pods, pod));
      }
      outcomes.push(outcome);
      const nodeName = follow?.[index]?.node ?? outcome.node;
      if (nodeName !== "" && nodeName === outcome.node) continue;
      await send("DELETE", resources.pods, pod);
      if (nodeName !== "") await send("POST", resources.pods, { ...pod, spec: { ...pod.spec, nodeName } } as Pod);
    }
  } finally {
    await endProcess(child, "SIGTERM", 10_000);
  }
  const placed = (follow ?? outcomes).filter(({ node }) => node !== "");
  await Promise.all(placed.map(({ pod }) => send("DELETE", resources.pods, pod)));
  return outcomes;
}

function outcomeOf(pod: Pod): Outcome {
  const { message = "" } = pod.status?.conditions?.find(({ status }) => status === "False") ?? {};
  // Kubernetes 1.34 still names the taint, and reports on resource claims after every failure.
  const why = message.replace(/\. (no new claims|preemption:).*/, "");
  return { pod, node: pod.spec?.nodeName ?? "", why: sumTaints(why) };
}

function sumTaints(why: string): string {
  const [head, list] = why.split(" are available: ");
  if (list === undefined) return why;
  const reasons = list.replace(/\.$/, "").split(", ");
  const tainted = reasons.filter((reason) => reason.includes("untolerated taint"));
  const count = tainted.reduce((sum, reason) => sum + Number.parseInt(reason), 0);
  return `${head}: ${count} tainted, ${reasons.filter((reason) => !tainted.includes(reason)).join(", ")}`;
}

/** The nodes that share the highest score in Keelson's ranking. */
function bestNodes({ file, cluster }: Round, before: readonly Outcome[], pod: Pod): readonly string[] {
  const result = readSchedulerConfiguration(file);
  if (!result.ok) throw new Error(result.problems.join("; "));
  const { profiles, extenders } = result.configuration;
  const own = must(
    profiles.find(({ schedulerName }) => schedulerName === pod.spec?.schedulerName),
    "a profile",
  );
  const scores = cluster.nodes.flatMap(({ metadata: { name = "" } }) => {
    const score = extenderScore(pod, name) ?? (extenders[0]?.filterVerb === undefined ? 0 : undefined);
    return score === undefined ? [] : [[name, score * 10 * (extenders[0]?.weight ?? 0)] as const];
  });
  const isExtended = pod.spec?.containers[0]?.resources?.limits?.[extendedResource] !== undefined;
  const profile = isExtended ? withVerdict(own, { scores: new Map(scores), failed: new Map() }) : own;
  const unbound = { ...pod, spec: { ...pod.spec, nodeName: "" } } as Pod;
  const ranking = explainScheduling({ ...cluster, pods: before.map((outcome) => outcome.pod) }, unbound, profile);
  return ranking.filter(({ total }) => total !== undefined && total === ranking[0]?.total).map(({ node }) => node);
}

/** Upstream spreads the pods that the owner's selector matches, so the owner must exist. */
async function createReplicaSet(namespace: string): Promise<void> {
  const team = `team-${namespaces.indexOf(namespace)}`;
  await send("POST", resources.namespaces, { metadata: { name: namespace, labels: { team } } });
  const labels = { app: ownedApp };
  const template = { metadata: { labels }, spec: { containers: [{ name: "main", image: "none" }] } };
  const spec = { selector: { matchLabels: labels }, template };
  await send("POST", resources.replicasets, { metadata: { namespace, name: ownedApp }, spec });
}

async function send<T extends ObjectLike>(method: string, type: ResourceType, object: T): Promise<T> {
  const { namespace, name } = object.metadata ?? {};
  const root = `/${type.group === "" ? "api" : "apis"}/${formatApiVersion(type)}`;
  const collection = `${root}${namespace === undefined ? "" : `/namespaces/${namespace}`}/${type.resource}`;
  const { status, body } = await (method === "POST"
    ? server.client.ask(method, collection, { ...object, apiVersion: formatApiVersion(type), kind: type.kind })
    : server.client.ask(method, `${collection}/${name}${method === "DELETE" ? "?gracePeriodSeconds=0" : ""}`));
  if (status >= 300) throw new Error(`${method} ${collection}: ${body.toString()}`);
  return JSON.parse(body.toString()) as T;
}
