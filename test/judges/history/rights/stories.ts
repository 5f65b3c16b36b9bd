// What happens in a run: people, controllers, kubelets, Flux and Helm write objects, with causes and references that cross
// namespaces, and a namespace passes to another team.
import { formatTime, textAt } from "@keelson/api";
import { logTimeOf } from "@keelson/logs";
import type { HttpHeaders } from "@keelson/ports";
import { define, definitionOf } from "../../../../services/apiserver/src/testing/definitions.ts";
import type { Activity, Target, Writer } from "./activity.ts";
import { kubeletOf } from "./grants.ts";
import { fluxGroup, pathOf, resourceNamed } from "./resources.ts";
import type { World } from "./world.ts";

const stepMs = 90_000;

export class Stories {
  readonly #world: World;
  readonly #activity: Activity;
  #person: Writer;

  constructor(world: World, activity: Activity) {
    this.#world = world;
    this.#activity = activity;
    this.#person = this.#newPerson();
  }

  async start(): Promise<void> {
    const flux = definitionOf("kustomizations", [{ subresources: { status: {} } }], { group: fluxGroup });
    await define(this.#world.api, definitionOf("widgets", [{}]));
    await define(this.#world.api, { ...flux, metadata: { name: `kustomizations.${fluxGroup}` } });
    for (const name of this.#activity.namespaces) await this.#createNamespace(name);
    for (const name of this.#activity.namesOf("nodes", ""))
      await this.#activity.create(this.#person, { resource: resourceNamed("nodes"), namespace: "", name });
  }

  async step(): Promise<void> {
    const { prng, clock } = this.#world;
    await clock.advance(stepMs);
    if (prng.chance(0.6)) this.#person = this.#newPerson();
    const namespace = prng.pick(this.#activity.namespaces);
    if (prng.chance(0.15)) return this.#rollOut(namespace);
    if (prng.chance(0.2)) return this.#applyByProgram(prng.pick(["operator", "flux", "helm"]), namespace);
    const common = prng.pick(["pods", "pods", "secrets", "configmaps", "events"]);
    await this.touch(this.#activity.anyTarget(prng.chance(0.5) ? common : undefined));
  }

  /** A person creates, changes or deletes the object. */
  async touch(target: Target): Promise<void> {
    const { resource } = target.resource;
    if (this.#activity.objectOf(target) === undefined) await this.#activity.create(this.#person, target);
    else if (this.#world.prng.chance(0.45) && resource !== "nodes") return this.#activity.delete(this.#person, target);
    else await this.#activity.change(this.#person, target);
    if (resource === "pods") await this.#runPod(target);
  }

  /** Deletes the namespace with its contents, as its controller would, and creates another of the same name. */
  async replaceNamespace(name: string): Promise<void> {
    const activity = this.#activity;
    const path = `/api/v1/namespaces/${name}`;
    await activity.send(this.#newPerson(), "DELETE", path);
    const controller = this.#controller(name);
    for (const target of activity.contentsOf(name)) await activity.delete(controller, target);
    for (const resource of ["rolebindings", "roles"])
      await activity.send(controller, "DELETE", pathOf({ group: "rbac.authorization.k8s.io", resource }, name));
    await activity.send(controller, "PUT", `${path}/finalize`, { metadata: { name }, spec: { finalizers: [] } });
    if ((await this.#world.send({ path })).code !== 404) await activity.send(controller, "DELETE", path);
    await this.#world.clock.advance(1_000);
    this.#person = this.#newPerson();
    await this.#createNamespace(name);
    this.#world.count("namespaces replaced");
  }

  async #createNamespace(name: string): Promise<void> {
    const labels = { team: this.#world.markers.next("value") };
    await this.#activity.send(this.#person, "POST", "/api/v1/namespaces", { metadata: { name, labels } });
  }

  /** A Deployment whose pod works for a while, and fails after a change to something that it may depend on. */
  async #rollOut(namespace: string): Promise<void> {
    const { markers, prng, clock } = this.#world;
    const activity = this.#activity;
    const deployment = activity.anyTarget("deployments", namespace);
    const hash = markers.next("name");
    const labels = { "pod-template-hash": hash };
    const set = { resource: resourceNamed("replicasets"), namespace, name: `${deployment.name}-${hash}` };
    const pod = { resource: resourceNamed("pods"), namespace, name: `${set.name}-${markers.next("name")}` };
    await activity.create(this.#person, deployment);
    await activity.create(this.#controller(deployment.name), set, { labels, owner: deployment });
    await activity.create(this.#controller(set.name), pod, { labels, owner: set });
    await this.#runPod(pod, "ready");
    await clock.advance(5 * stepMs);
    this.#person = this.#newPerson();
    await this.touch(activity.anyTarget(prng.pick(["configmaps", "secrets", "services", "networkpolicies", "nodes"])));
    await this.#runPod(pod, "crashing");
  }

  /** Each states no cause, which is found through an owner reference, labels, or a release record. */
  async #applyByProgram(program: string, namespace: string): Promise<void> {
    const { markers, prng } = this.#world;
    const activity = this.#activity;
    const writer = administrator(`system:serviceaccount:tools:${markers.next("cause")}`, { "user-agent": program });
    const target = activity.anyTarget(prng.pick(["configmaps", "secrets", "deployments"]));
    if (program === "operator") {
      const owner = activity.anyTarget("widgets", target.namespace);
      await activity.create(this.#person, owner);
      await activity.create(writer, target, { owner });
    } else if (program === "flux") {
      const application = activity.anyTarget("kustomizations", namespace);
      const conditions = [{ type: "Reconciling", status: "True", reason: "Progressing", message: "applying" }];
      await activity.create(this.#person, application);
      await activity.patch(writer, application, {
        status: { conditions, lastAttemptedRevision: markers.next("value") },
      });
      const labels = { [`${fluxGroup}/namespace`]: namespace, [`${fluxGroup}/name`]: application.name };
      await activity.create(writer, target, { labels });
    } else {
      const release = markers.next("name");
      const record = { resource: resourceNamed("secrets"), namespace, name: `sh.helm.release.v1.${release}.v1` };
      const annotations = { "meta.helm.sh/release-name": release, "meta.helm.sh/release-namespace": namespace };
      await activity.create(writer, record, { labels: { owner: "helm", name: release, status: "pending-install" } });
      await activity.create(writer, target, { annotations });
      await activity.patch(writer, record, { metadata: { labels: { status: "deployed" } } });
    }
    this.#world.count(`writes by ${program}`);
  }

  /** The scheduler or the kubelet reports the pod's state. The kubelet also warns of trouble, and ships a line of the log. */
  async #runPod(pod: Target, state = this.#world.prng.pick(["ready", "crashing", "misconfigured"])): Promise<void> {
    const { markers, clock } = this.#world;
    const node = textAt(this.#activity.objectOf(pod), "spec", "nodeName");
    const message = markers.next("value");
    if (node === "") {
      const reason = `0/2 nodes are available: 2 node(s) had untolerated taint {${message}: }.`;
      const conditions = [{ type: "PodScheduled", status: "False", reason: "Unschedulable", message: reason }];
      return this.#activity.patch(administrator("system:kube-scheduler"), pod, { status: { conditions } });
    }
    const ready = state === "ready";
    const waiting = { reason: state === "crashing" ? "CrashLoopBackOff" : "CreateContainerConfigError", message };
    const container = {
      ...{ name: "app", image: "web", ready, state: ready ? { running: {} } : { waiting } },
      lastState: state === "crashing" ? { terminated: { exitCode: 1, message } } : {},
    };
    const lastTransitionTime = formatTime(clock.wallMs());
    const conditions = [{ type: "Ready", status: ready ? "True" : "False", lastTransitionTime }];
    const status = { phase: "Running", conditions, containerStatuses: [container] };
    await this.#activity.patch(administrator(`system:node:${node}`), pod, { status });
    if (!ready) await this.#warnAbout(pod, node);
    await this.#shipLine(pod, node);
  }

  /** A recorder names an Event after its object. */
  #warnAbout({ namespace, name }: Target, node: string): Promise<void> {
    const event = { resource: resourceNamed("events"), namespace, name: `${name}.${this.#world.markers.next("name")}` };
    const fields = { involvedObject: { kind: "Pod", namespace, name } };
    return this.#activity.create(administrator(`system:node:${node}`), event, { fields });
  }

  async #shipLine(target: Target, node: string): Promise<void> {
    const { markers, clock, traces, revision } = this.#world;
    const { namespace, name: pod } = target;
    const trace = { namespace, pod, node, revision, atMs: clock.wallMs(), line: markers.next("line") };
    const uid = textAt(this.#activity.objectOf(target), "metadata", "uid");
    const run = { namespace, pod, uid, container: "app", restart: traces.length, resourceVersion: String(revision) };
    const chunks = [{ ...run, lines: `${logTimeOf(trace.atMs)} o ${trace.line}\n` }];
    const path = `/apis/logs.keelson.io/v1/nodes/${node}/chunks`;
    await this.#activity.send({ user: kubeletOf(node), headers: {} }, "POST", path, { chunks });
    traces.push(trace);
  }

  /** The writes of one person are one command. Some claim an earlier write as their cause, or act as another user. */
  #newPerson(): Writer {
    const { markers, prng } = this.#world;
    const { written } = this.#activity;
    const parent = written.length > 0 && prng.chance(0.25) ? prng.pick(written) : undefined;
    return administrator(markers.next("cause"), {
      "user-agent": "kubectl/v1.34.0",
      "kubectl-session": markers.next("cause"),
      "kubectl-command": markers.next("cause"),
      ...(parent ? causeHeaders(parent.revision, parent.name) : { "keelson-why": markers.next("cause") }),
      ...(prng.chance(0.1) && { "impersonate-user": markers.next("cause"), "impersonate-group": "system:masters" }),
    });
  }

  /** It reacts to the latest write, and its reason names that object. */
  #controller(name: string): Writer {
    return administrator("system:kube-controller-manager", causeHeaders(this.#world.revision, name));
  }
}

function administrator(commonName: string, headers: HttpHeaders = {}): Writer {
  return { user: { commonName, organizations: ["system:masters"] }, headers };
}

function causeHeaders(revision: number, name: string): HttpHeaders {
  return { "keelson-parent-revision": String(revision), "keelson-why": `follows-${name}` };
}
