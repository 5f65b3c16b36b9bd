// The judge. Every running pod of a StatefulSet writes its identity, all the time, to a witness outside the cluster and to
// its volume. Once a pod's successor has written to either, the pod itself must never write there again.
import { fenceLeaseOf, fenceOf, keyOf, type Node, resources } from "@keelson/api";
import type { Informers } from "@keelson/control";
import type { FailoverContext, Host } from "./host.ts";
import { statefulSets, webReplicas } from "./workloads.ts";

export class Judge {
  readonly #context: FailoverContext;
  readonly #hosts: readonly Host[];
  /** For each identity and place, the UIDs that have written there, in order. */
  readonly #writers = new Map<string, string[]>();
  /** The pods that the control plane has taken for fenced. They must be silent even before they have a successor. */
  readonly #fenced = new Set<string>();
  /** The pods that wrote at the last look, each as its name and its host. */
  #active: readonly { readonly podName: string; readonly host: Host }[] = [];
  /** How many pods have been deleted, or marked for that. */
  replaced = 0;

  constructor(context: FailoverContext, hosts: readonly Host[], truth: Informers) {
    this.#context = context;
    this.#hosts = hosts;
    truth.of<Node>(resources.nodes).onChange(({ object, previous }) => {
      if (fenceOf(previous)?.phase === "revoking" && fenceOf(object) === undefined) context.count("fences withdrawn");
      if (object === undefined || fenceOf(object)?.phase !== "fenced" || fenceOf(previous)?.phase === "fenced") return;
      context.story(`${keyOf(object)} is fenced`);
      for (const { uid } of fenceLeaseOf(object)?.pods ?? []) this.#fenced.add(uid);
      const host = hosts.find(({ name }) => name === keyOf(object));
      context.count(host?.isAwake === true ? "fences of a running machine" : "fences of a stopped machine");
    });
    truth.of(resources.pods).onChange(({ kind, object }) => {
      if (kind === "deleted" || object.metadata.deletionTimestamp !== undefined) this.replaced++;
    });
  }

  /** Call it often, and whenever a machine resumes. */
  look(attachedTo: string | undefined): void {
    const active: { podName: string; host: Host }[] = [];
    for (const host of this.#hosts.filter(({ isAwake }) => isAwake))
      for (const [uid, { podName, ip, volume, isRunning }] of host.memory.sandboxes) {
        if (!isRunning) continue;
        // The host writes to the storage, so the pod's fence does not stop that.
        if (volume !== undefined && attachedTo === host.name) this.#write(`the volume of ${podName}`, uid, host);
        if (!host.passes(ip)) continue;
        active.push({ podName, host });
        // Without the fence, the run goes on to what a user would see.
        if (this.#fenced.has(uid) && !this.#context.options.withoutFence)
          this.#context.violation(`${podName} (${uid}) sends from ${host.name} although it is fenced`);
        if (!podName.startsWith("web-")) this.#write(`the witness of ${podName}`, uid, host);
      }
    this.#active = active;
  }

  /** Whether every workload has exactly its pods, not counting those on this host. */
  isWhole(without?: Host): boolean {
    const count = (name: string): number =>
      this.#active.filter(({ podName, host }) => podName.startsWith(`${name}-`) && host !== without).length;
    return statefulSets.every((name) => count(name) === 1) && count("web") === webReplicas;
  }

  #write(place: string, uid: string, host: Host): void {
    const writers = this.#writers.get(place) ?? [];
    if (writers.at(-1) === uid) return;
    if (writers.includes(uid))
      this.#context.violation(
        `two holders interleave: ${uid} on ${host.name} writes to ${place} after ${writers.at(-1)}`,
      );
    if (writers.length > 0)
      this.#context.count(place.includes("volume") ? "volumes taken over" : "identities taken over");
    this.#context.story(`${uid} on ${host.name} writes to ${place}`);
    this.#writers.set(place, [...writers, uid]);
  }
}
