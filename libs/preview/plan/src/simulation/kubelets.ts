// Stands in for the kubelets of a copy. A new pod becomes ready and runs for ever, unless something in the API keeps it
// from starting. A copied pod that is failing goes on failing, and so do new pods from the same template.
import {
  formatTime,
  keyOf,
  type Node,
  numberToAddress,
  parseTime,
  type Pod,
  resources,
  unreachableCondition,
  unreachableReasons,
} from "@keelson/api";
import { isActive, isReady } from "@keelson/controllers";
import { statusOfRun } from "@keelson/service-hollow";
import type { Snapshot } from "../cluster/snapshot.ts";
import { templateIdOf } from "../grading/moment.ts";
import { confirmedLossMs, nodeGraceMs, podRetryMs, podStartMs, podStopMs, startingMsMax } from "../limits.ts";
import type { Copy } from "./copy.ts";
import { obstacleOf, podsByMountedClaim } from "./pod-obstacles.ts";
import { consentToFences, hasWitness } from "./witnesses.ts";

const { pods, nodes } = resources;
/** From the range that is reserved for benchmarks, so that no copied pod has one of them. */
const firstAddress = { 4: 0xc6_12_00_00n, 6: 0x2001_0002n << 96n };

export class Kubelets {
  /** Why a pod on a node does not start, by UID. */
  readonly obstacles = new Map<string, string>();
  /** UIDs of new pods that fail because all copied pods of their template do. */
  readonly assumedFailing = new Set<string>();
  readonly #copy: Copy;
  readonly #snapshot: Snapshot;
  readonly #lost = new Set<string>();
  readonly #failingTemplates = new Set<string>();
  /** What has been begun, as `start UID` or `stop UID`. */
  readonly #begun = new Set<string>();
  #addresses = 0n;

  constructor(copy: Copy, snapshot: Snapshot) {
    this.#copy = copy;
    this.#snapshot = snapshot;
    copy.informers.of(pods, { indexes: { [podsByMountedClaim.name]: podsByMountedClaim.values } });
  }

  start(): void {
    const informer = this.#copy.informers.of(pods);
    const failing = informer.list().filter((pod) => this.#isFailing(pod));
    const working = new Set(informer.list().filter(isReady).map(templateIdOf));
    for (const pod of failing) {
      this.#begun.add(`start ${pod.metadata.uid}`);
      if (!working.has(templateIdOf(pod))) this.#failingTemplates.add(templateIdOf(pod));
    }
    informer.onChange(({ object: pod }) => {
      if (pod === undefined || !this.#hasKubelet(pod)) return;
      if (pod.metadata.deletionTimestamp !== undefined) this.#begin("stop", pod, podStopMs);
      else if (isActive(pod) && !isReady(pod)) this.#begin("start", pod, podStartMs + probeDelayMs(pod));
    });
  }

  /** Their kubelets stop at once. Their status follows when other nodes have confirmed the loss, or else after the grace period. */
  async lose(names: ReadonlySet<string>): Promise<void> {
    const { client, clock } = this.#copy;
    for (const name of names) this.#lost.add(name);
    const isConfirmed = hasWitness(this.#copy, names);
    consentToFences(this.#copy, names);
    await clock.advance(isConfirmed ? confirmedLossMs : nodeGraceMs);
    const lastTransitionTime = formatTime(clock.wallMs());
    const verdict = { type: unreachableCondition, status: "True", reason: unreachableReasons.lost, lastTransitionTime };
    const silence = { type: "Ready", status: "Unknown", reason: "NodeStatusUnknown", lastTransitionTime };
    const conditions = isConfirmed ? [silence, verdict] : [silence];
    for (const name of names)
      await client.patch(nodes, name, { status: { conditions } }, { type: "strategic", subresource: "status" });
  }

  /** For a copy whose controllers have stopped: the pods of lost nodes serve nothing, although nobody is left to say so. */
  async markLostPods(): Promise<void> {
    const { client, informers } = this.#copy;
    const status = { conditions: [{ type: "Ready", status: "False" }] };
    for (const pod of informers.list(pods))
      if (this.#lost.has(pod.spec?.nodeName ?? "") && isReady(pod))
        await client.patch(pods, keyOf(pod), { status }, { type: "strategic", subresource: "status" });
  }

  #hasKubelet({ spec }: Pod): boolean {
    const name = spec?.nodeName ?? "";
    if (name === "" || this.#lost.has(name)) return false;
    const node = this.#copy.informers.get(nodes, name);
    return node === undefined ? this.#snapshot.unlisted.has("nodes") : !isSilent(node);
  }

  #isFailing(pod: Pod): boolean {
    if (!isActive(pod) || isReady(pod) || !this.#hasKubelet(pod)) return false;
    if (pod.status?.phase === "Pending" && obstacleOf(this.#copy.informers, this.#snapshot, pod) !== undefined)
      return false;
    const containers = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
    const hasFailed = containers.some(
      ({ restartCount, state }) => restartCount > 0 || /Err|BackOff|Invalid/.test(state?.waiting?.reason ?? ""),
    );
    const ageMs = this.#snapshot.takenMs - (parseTime(pod.status?.startTime) ?? this.#snapshot.takenMs);
    return hasFailed || ageMs > startingMsMax + probeDelayMs(pod);
  }

  #begin(action: "start" | "stop", { metadata }: Pod, delayMs: number): void {
    const { informers, scope } = this.#copy;
    if (this.#begun.has(`${action} ${metadata.uid}`)) return;
    this.#begun.add(`${action} ${metadata.uid}`);
    scope.run(action, async () => {
      for (await scope.sleep(delayMs); !scope.stopped; await scope.sleep(podRetryMs)) {
        const pod = informers.get(pods, keyOf({ metadata }));
        if (pod === undefined || pod.metadata.uid !== metadata.uid || !this.#hasKubelet(pod)) return;
        if (action === "stop") return this.#stop(pod);
        if (!isActive(pod) || (await this.#tryStart(pod))) return;
      }
    });
  }

  /** False if it is worth trying again. */
  async #tryStart(pod: Pod): Promise<boolean> {
    const { client, clock, informers } = this.#copy;
    const { uid = "" } = pod.metadata;
    const obstacle = pod.status?.phase === "Pending" ? obstacleOf(informers, this.#snapshot, pod) : undefined;
    if (obstacle !== undefined) {
      this.obstacles.set(uid, obstacle);
      return false;
    }
    this.obstacles.delete(uid);
    if (this.#failingTemplates.has(templateIdOf(pod))) {
      this.assumedFailing.add(uid);
      return true;
    }
    const offset = ++this.#addresses;
    const [ip, ipv6] = [numberToAddress(firstAddress[4] + offset, 4), numberToAddress(firstAddress[6] + offset, 6)];
    // Readiness gates are opened by controllers that do not run here.
    const ungated = { ...pod, spec: { containers: [], ...pod.spec, readinessGates: [] } };
    const running = statusOfRun({ pod: ungated, ip, startedMs: clock.wallMs(), ends: new Map() }, clock.wallMs(), ip);
    const status = { ...pod.status, ...running, podIP: ip, podIPs: [{ ip }, { ip: ipv6 }] };
    const outcome = await client.update(pods, { ...pod, status }, { subresource: "status" });
    return outcome.ok;
  }

  async #stop(pod: Pod): Promise<void> {
    const { client } = this.#copy;
    const { uid, finalizers = [] } = pod.metadata;
    // A Job lets go of a pod only when it has ended.
    if (finalizers.length > 0 && pod.status?.phase !== "Succeeded")
      await client.patch(pods, keyOf(pod), { status: { phase: "Failed" } }, { type: "merge", subresource: "status" });
    await client.delete(pods, keyOf(pod), { uid, gracePeriodSeconds: 0 });
  }
}

function isSilent({ status }: Node): boolean {
  return status?.conditions?.some(({ type, status: value }) => type === "Ready" && value === "Unknown") === true;
}

export function probeDelayMs({ spec }: Pick<Pod, "spec">): number {
  const probes = (spec?.containers ?? []).flatMap(({ startupProbe, readinessProbe }) => [startupProbe, readinessProbe]);
  return Math.max(0, ...probes.map((probe) => probe?.initialDelaySeconds ?? 0)) * 1000;
}
