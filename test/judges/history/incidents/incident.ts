// One incident: a healthy application, harmless changes, one harmful change, more harmless changes, and then `why`.
import { conditionOf, fieldAt, isTerminating, type JsonObject, listAt, localPath, textAt } from "@keelson/api";
import { createPrng, must } from "@keelson/base";
import type { Explanation, ExplainedFinding } from "@keelson/why";
import { historyRoot } from "../../../../services/apiserver/src/testing/history-client.ts";
import { type Cluster, withCluster } from "../cluster.ts";
import { MemoryRecording } from "../recording/in-memory.ts";
import { features, installDependencies, installServer, type Shape } from "./application.ts";
import { type Complications, drawComplications, installNeighbors, secondFaults } from "./complications.ts";
import { type Harm, harms } from "./harms.ts";
import { noises, nudges } from "./noise.ts";
import { namespace, Operator, storedObject, storedObjects } from "./operator.ts";
import { lateOutcomeOf, type Outcome, outcomeOf, worseOf } from "./outcome.ts";
import { reachesDatabase } from "./server.ts";
import { type Outages, surroundingsOf } from "./surroundings.ts";

export type Incident = Shape &
  Complications & {
    /** A name in `harms.ts`, or one of `accidents`. */
    readonly harm: string;
    /** Names in `noise.ts`. */
    readonly before: readonly string[];
    readonly after: readonly string[];
    /** How long the failure goes on before anybody asks. */
    readonly lingerMs?: number;
  };

const harmsByName: ReadonlyMap<string, Harm> = new Map(Object.values(harms).flatMap((area) => Object.entries(area)));

type Accident = (cluster: Cluster, outages: Outages, bystander: Operator) => Promise<void>;

/** The time after which the controller manager has given a node up. */
const nodeLostMs = 70_000;

/** Failures that nobody caused. */
const accidents: Readonly<Record<string, Accident>> = {
  "registry-outage": async (_, outages) => void (outages.registry = true),
  "provider-outage": async (_, outages) => void (outages.paymentProvider = true),
  "last-node-lost": async (cluster, _, bystander) => {
    await bystander.patch("Node", "n2", { spec: { unschedulable: true } });
    await cluster.sleep(5_000);
    cluster.powerOff("n1");
    await cluster.sleep(nodeLostMs);
  },
};

export const harmNames: readonly string[] = [...harmsByName.keys(), ...Object.keys(accidents)];

/** Consecutive seeds go through all harms. */
export function generateIncident(seed: number): Incident {
  const prng = createPrng(`incident-${seed}`);
  const harm = must(harmNames[seed % harmNames.length], "there are harms");
  const { needs, shape, repairedBy = [], isOfDatabase = false } = harmsByName.get(harm) ?? {};
  const own = features.filter((feature) => feature === needs || prng.chance(0.15));
  const drawn: Shape = {
    workload: prng.chance(0.75) ? "Deployment" : "StatefulSet",
    features: own,
    hasReadinessProbe: prng.chance(0.7),
    exitsOnError: prng.chance(0.5),
    explainsExit: prng.chance(0.3),
    ...shape,
  };
  const draw = (names: readonly string[]): string[] =>
    Array.from({ length: 1 + prng.below(3) }, () =>
      prng.pick(prng.chance(0.25) ? names.filter((name) => name in nudges) : names),
    );
  const possible = Object.keys(noises).filter((name) => {
    const feature = featuresOfNoises[name];
    return feature === undefined || drawn.features.includes(feature);
  });
  const before = draw(possible);
  const after = draw(possible.filter((name) => !repairedBy.includes(name)));
  const ignoresDatabase = isOfDatabase && prng.chance(0.5);
  return { ...drawn, ignoresDatabase, harm, before, after, ...drawComplications(prng, harmsByName.get(harm)) };
}

const featuresOfNoises: Readonly<Record<string, Shape["features"][number]>> = {
  "more-quota": "quota",
  "wider-range": "limit-range",
  "more-peers": "network-policy",
  "easy-validation": "policy",
  "webhook-timeout": "webhook",
};

const people = ["ada", "bob", "carol", "dave", "erin", "frank", "grace", "heidi", "ivan", "judy", "ken", "lena", "mia"];

/** Long enough for a readiness probe to fail twice. */
const blipMs = 8_000;
/** A pod that has been ready for this long after a crash is not in a crash loop. */
const recoveredMs = 30_000;

export type IncidentResult = {
  readonly outcome: Outcome;
  readonly culprit: string | undefined;
  readonly waits: readonly ExplainedFinding[];
  readonly askedMs: number;
};

/** Watches the cluster from before the installation, and then answers `why` in its place, with the true users. */
export type Observer = (
  cluster: Cluster,
) => Promise<(path: string, culprit: string | undefined) => Promise<Explanation>>;

/** Throws if the story does not go as planned: if the harmless changes do harm, or the harmful one does not. */
export function runIncident(seed: number, incident: Incident, observer?: Observer): Promise<IncidentResult> {
  const outages = { registry: false, paymentProvider: false };
  const setup = { seed: `incident-${seed}`, nodes: 2, ...surroundingsOf(incident, outages) };
  return withCluster(setup, (cluster) => new Story(cluster, incident).tell(outages, observer));
}

const secondCulprit = "trent";

function pathOf(object: string, within = namespace): string {
  return `${historyRoot}/explanations?namespace=${within}&object=${object}`;
}

function restartsOf(pod: JsonObject): number {
  return listAt(pod, "status", "containerStatuses").reduce<number>(
    (sum, one) => sum + Number(fieldAt(one, "restartCount")),
    0,
  );
}

class Story {
  readonly #cluster: Cluster;
  readonly #incident: Incident;
  readonly #harm: Harm | undefined;
  /** Each person acts once, so that a name stands for one command. */
  readonly #people: string[];
  /** By the pod's UID. */
  readonly #restartsInBlip = new Map<string, number>();

  constructor(cluster: Cluster, incident: Incident) {
    this.#cluster = cluster;
    this.#incident = incident;
    this.#harm = harmsByName.get(incident.harm);
    const first = cluster.prng.below(people.length);
    this.#people = [...people.slice(first), ...people.slice(0, first)];
  }

  async tell(outages: Outages, observer: Observer | undefined): Promise<IncidentResult> {
    const [cluster, incident] = [this.#cluster, this.#incident];
    const explain = (await observer?.(cluster)) ?? ((path: string) => this.#explain(path));
    await installDependencies(this.#operator("admin"), incident, localPath.provisioner);
    await cluster.settle(1_000);
    await installNeighbors(this.#operator("admin"), incident);
    await installServer(this.#operator("admin"), incident);
    await this.#expectHealthy("the installation");
    await cluster.sleep(12_000);
    for (const name of incident.before) {
      await this.#makeNoise(name);
      await this.#expectHealthy(name);
    }
    if (incident.blipBeforeMs !== undefined) await this.#blip(outages, incident.blipBeforeMs);
    const culprit = this.#harm && this.#people.pop();
    if (incident.isReplaced === true) await this.#harm?.apply(this.#operator(culprit).replacing());
    else await this.#harm?.apply(this.#operator(culprit));
    await accidents[incident.harm]?.(cluster, outages, this.#operator());
    const second = secondFaults[incident.secondFault ?? ""];
    await second?.apply(this.#operator(secondCulprit));
    await this.#pause();
    const recording = incident.isRecordedLate === true ? await this.#recordLate() : undefined;
    for (const name of incident.after) await this.#makeNoise(name);
    await this.#awaitFailure();
    await cluster.sleep(incident.lingerMs ?? 0);
    const path = this.#question();
    const { waits } = await (recording === undefined ? explain(path, culprit) : this.#explainLate(recording, path));
    let outcome = recording === undefined ? outcomeOf(waits, culprit, incident) : lateOutcomeOf(waits);
    if (second !== undefined && recording === undefined && observer === undefined)
      outcome = worseOf(outcome, outcomeOf((await this.#explain(pathOf(second.object))).waits, secondCulprit));
    const index = await cluster.api.server.history.catchUp();
    const askedMs = index.at(index.revision)?.timeMs ?? 0;
    return { outcome, culprit, waits, askedMs };
  }

  async #blip(outages: Outages, calmMs: number): Promise<void> {
    // A pod that has only just started has no healthy time before the blip.
    await this.#cluster.sleep(calmMs);
    outages.paymentProvider = true;
    await this.#cluster.sleep(blipMs);
    outages.paymentProvider = false;
    await this.#expectHealthy("the blip");
    for (const pod of this.#pods()) this.#restartsInBlip.set(textAt(pod, "metadata", "uid"), restartsOf(pod));
    await this.#cluster.sleep(calmMs);
  }

  #question(): string {
    const isDown = !this.#isServed() || this.#incident.ignoresDatabase === true;
    if (this.#incident.asksFrontEnd === true && isDown) return pathOf("deployment/front", "edge");
    return pathOf(this.#harm?.isOfService === true ? "service/web" : `${this.#incident.workload}/web`);
  }

  /** Starts a recording that has no part of the harm. The objects of a deleted namespace are removed seconds later. */
  async #recordLate(): Promise<MemoryRecording> {
    const isHarmComplete = (): boolean => !storedObjects(this.#cluster, "Namespace").some(isTerminating);
    if (!(await this.#becomes(isHarmComplete, 60_000))) throw new Error("a deleted namespace is still terminating");
    const recording = new MemoryRecording(this.#cluster.api);
    await recording.start();
    return recording;
  }

  async #explainLate(recording: MemoryRecording, path: string): Promise<Explanation> {
    const explanation = await recording.history().api.call("GET", path);
    await recording.stop();
    return explanation as unknown as Explanation;
  }

  async #explain(path: string): Promise<Explanation> {
    const answer = await this.#cluster.send({ path });
    if (answer.code !== 200) throw new Error(`why failed: ${textAt(answer.body, "message")}`);
    return answer.body as unknown as Explanation;
  }

  #operator(user = this.#people.pop()): Operator {
    return new Operator(this.#cluster, must(user, "there are enough people"), this.#incident.workload);
  }

  #pause(): Promise<void> {
    return this.#cluster.sleep(1_000 + this.#cluster.prng.below(8_000));
  }

  async #makeNoise(name: string): Promise<void> {
    const { of, apply } = must(noises[name], `${name} is a harmless change`);
    if (of === undefined || storedObject(this.#cluster, ...of) !== undefined)
      await apply(this.#operator(), this.#cluster.prng);
    await this.#pause();
  }

  async #expectHealthy(after: string): Promise<void> {
    if (!(await this.#becomes(() => this.#hasAllPods() && this.#isServed(), 60_000)))
      throw new Error(`the application is not healthy after ${after}`);
  }

  /** Many changes do harm only when the next pod starts. Then somebody innocent sets the failure off. */
  async #awaitFailure(): Promise<void> {
    const isFailing = (): boolean => {
      if (this.#incident.ignoresDatabase === true) return this.#hasAllPods() && this.#isCutOff();
      return this.#harm?.isOfService === true ? !this.#isServed() : this.#isStuck();
    };
    const growth = this.#harm?.needsGrowth === true;
    const first = growth ? "scale" : this.#cluster.prng.pick(["pod-deleted", "restart"]);
    for (const nudge of [first, growth ? "scale" : "restart", "scale", undefined]) {
      if (await this.#becomes(isFailing, this.#incident.harm === "volume-node-deleted" ? nodeLostMs : 8_000)) {
        await this.#cluster.sleep(8_000);
        if (await this.#becomes(isFailing, 8_000)) return;
      }
      if (nudge !== undefined) await this.#makeNoise(nudge);
    }
    throw new Error("the harmful change did no harm");
  }

  async #becomes(condition: () => boolean, limitMs: number): Promise<boolean> {
    for (let waitedMs = 0; waitedMs < limitMs && !condition(); waitedMs += 500) await this.#cluster.sleep(500);
    return condition();
  }

  #hasAllPods(): boolean {
    const workload = storedObject(this.#cluster, this.#incident.workload, "web");
    const wanted = fieldAt(workload, "spec", "replicas");
    const counts = ["replicas", "readyReplicas", "updatedReplicas"].map((count) => fieldAt(workload, "status", count));
    const isObserved =
      fieldAt(workload, "status", "observedGeneration") === fieldAt(workload, "metadata", "generation");
    return isObserved && counts.every((count) => count === wanted);
  }

  /** A pod is missing or not ready. A rollout whose pods all happen to be ready between two crashes does not count. */
  #isStuck(): boolean {
    const pods = this.#pods();
    const nowMs = this.#cluster.wallMs();
    const isBetweenCrashes = pods.some(
      (pod) =>
        textAt(conditionOf(pod, "Ready"), "status") === "True" &&
        nowMs - Date.parse(textAt(conditionOf(pod, "Ready"), "lastTransitionTime")) < recoveredMs &&
        restartsOf(pod) > (this.#restartsInBlip.get(textAt(pod, "metadata", "uid")) ?? 0),
    );
    return (
      !this.#hasAllPods() &&
      !isBetweenCrashes &&
      (this.#incident.harm === "last-node-lost" || !pods.some(isTerminating))
    );
  }

  #pods(): readonly JsonObject[] {
    return storedObjects(this.#cluster, "Pod").filter((pod) => textAt(pod, "metadata", "labels", "app") === "web");
  }

  #isCutOff(): boolean {
    const env = new Map([["DB_HOST", "db"]]);
    return this.#pods().some((pod) => !reachesDatabase({ cluster: this.#cluster, pod, env }));
  }

  #isServed(): boolean {
    const subsets = listAt(storedObject(this.#cluster, "Endpoints", "web"), "subsets");
    return subsets.some((subset) => listAt(subset, "addresses").length > 0 && listAt(subset, "ports").length > 0);
  }
}
