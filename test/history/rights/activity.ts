// Writes a random history: objects that are created, changed, deleted and created again, by people, controllers and
// kubelets, with causes that cross namespaces, and namespaces that pass to another team.
import type { JsonObject } from "@keelson/api";
import { listAt, textAt } from "@keelson/history";
import { logTimeOf } from "@keelson/logs";
import type { HttpHeaders } from "@keelson/ports";
import { define, definitionOf } from "../../../services/apiserver/src/testing/definitions.ts";
import { apiVersionOf, pathOf, type Resource, resourceNamed, resources } from "./resources.ts";
import type { Caller, World } from "./world.ts";

export type Target = { readonly resource: Resource; readonly namespace: string; readonly name: string };

type Writer = { readonly user: Caller; readonly headers: HttpHeaders };

const namesPerResource = 2;
const rbac = "rbac.authorization.k8s.io";

export class Activity {
  readonly namespaces: readonly string[];
  readonly #world: World;
  readonly #names = new Map<string, readonly string[]>();
  /** By path. */
  readonly #live = new Map<string, Target & { readonly object: JsonObject }>();
  /** Of the generated writes. */
  readonly written: (Target & { readonly revision: number; readonly author: string })[] = [];
  #writer: Writer;

  constructor(world: World) {
    this.#world = world;
    this.namespaces = [world.markers.next("name"), world.markers.next("name")];
    this.#writer = this.#person();
  }

  async start(): Promise<void> {
    await define(this.#world.api, definitionOf("widgets", [{}]));
    for (const name of this.namespaces) await this.#createNamespace(name);
    for (const name of this.namesOf("nodes", ""))
      await this.#create({ resource: resourceNamed("nodes"), namespace: "", name });
  }

  namesOf(resource: string, within: string): readonly string[] {
    const key = `${resource}/${resourceNamed(resource).isNamespaced ? within : ""}`;
    const names =
      this.#names.get(key) ?? Array.from({ length: namesPerResource }, () => this.#world.markers.next("name"));
    this.#names.set(key, names);
    return names;
  }

  /** Its object may not exist, and may never have. */
  anyTarget(resource = this.#world.prng.pick(resources), within = this.#world.prng.pick(this.namespaces)): Target {
    const namespace = resource.isNamespaced ? within : "";
    return { resource, namespace, name: this.#world.prng.pick(this.namesOf(resource.resource, namespace)) };
  }

  async step(): Promise<void> {
    const { prng, clock } = this.#world;
    await clock.advance(30_000);
    if (prng.chance(0.6)) this.#writer = this.#person();
    if (prng.chance(0.15)) return this.#rollOut(prng.pick(this.namespaces));
    const common = prng.pick(["pods", "pods", "secrets", "configmaps", "events"]);
    await this.touch(this.anyTarget(prng.chance(0.5) ? resourceNamed(common) : undefined));
  }

  /** Creates, changes or deletes the object. */
  async touch(target: Target): Promise<void> {
    const { prng } = this.#world;
    if (!this.#live.has(locate(target))) await this.#create(target);
    else if (prng.chance(0.45) && target.resource.resource !== "nodes") await this.#delete(target);
    else await this.#change(target);
  }

  /** Deletes the namespace with its contents, as its controller would, and creates another of the same name. */
  async replaceNamespace(name: string): Promise<void> {
    const path = `/api/v1/namespaces/${name}`;
    this.#writer = this.#person();
    await this.#write("DELETE", path);
    this.#writer = this.#controller(name);
    for (const target of [...this.#live.values()]) if (target.namespace === name) await this.#delete(target);
    for (const resource of ["rolebindings", "roles"])
      await this.#write("DELETE", pathOf({ group: rbac, resource }, name));
    const finalized = await this.#write("PUT", `${path}/finalize`, { metadata: { name }, spec: { finalizers: [] } });
    if ((await this.#world.send({ path })).code !== 404) await this.#write("DELETE", path);
    await this.#world.clock.advance(1_000);
    this.#writer = this.#person();
    if (textAt(await this.#createNamespace(name), "metadata", "uid") === textAt(finalized, "metadata", "uid"))
      throw new Error("the namespace kept its UID");
    this.#world.count("namespaces replaced");
  }

  #createNamespace(name: string): Promise<JsonObject> {
    const labels = { team: this.#world.markers.next("value") };
    return this.#write("POST", "/api/v1/namespaces", { metadata: { name, labels } });
  }

  /** An owner, and what a controller creates for it. */
  async #rollOut(namespace: string): Promise<void> {
    const isCustom = this.#world.prng.chance(0.3);
    let owner: Target | undefined;
    for (const resource of isCustom ? ["widgets", "secrets"] : ["deployments", "replicasets", "pods"]) {
      const target = this.anyTarget(resourceNamed(resource), namespace);
      // An operator states no cause, which is then inferred.
      if (owner !== undefined)
        this.#writer = isCustom ? { user: this.#person().user, headers: {} } : this.#controller(owner.name);
      if (this.#live.has(locate(target))) await this.#delete(target);
      await this.#create(target, owner);
      owner = target;
    }
  }

  async #create(target: Target, owner?: Target): Promise<void> {
    const { prng, markers } = this.#world;
    const { resource, namespace, name } = target;
    const nameOf = (other: string): string => prng.pick(this.namesOf(other, namespace));
    const body = resource.body({ prng, markers, namespace, nameOf });
    const applied = { "kubectl.kubernetes.io/last-applied-configuration": JSON.stringify(body) };
    const metadata = {
      name,
      labels: { app: "web", own: markers.next("value") },
      ...(prng.chance(0.3) && { annotations: applied }),
      ...(owner && { ownerReferences: [this.#referenceTo(owner)] }),
    };
    const type = { apiVersion: apiVersionOf(resource), kind: resource.kind };
    if (this.written.some((one) => locate(one) === locate(target))) this.#world.count("objects created again");
    this.#record(target, await this.#write("POST", pathOf(resource, namespace), { ...type, metadata, ...body }));
    if (resource.resource === "pods") await this.#runPod(target);
  }

  #referenceTo(owner: Target): object {
    const uid = textAt(this.#live.get(locate(owner))?.object, "metadata", "uid");
    return {
      apiVersion: apiVersionOf(owner.resource),
      kind: owner.resource.kind,
      name: owner.name,
      uid,
      controller: true,
    };
  }

  async #change(target: Target): Promise<void> {
    const { markers, prng } = this.#world;
    const { resource, namespace } = target;
    const hasData = ["configmaps", "secrets", "widgets"].includes(resource.resource);
    const body = hasData ? resource.body({ prng, markers, namespace, nameOf: () => "" }) : {};
    const patch = { metadata: { labels: { own: markers.next("value") } }, ...body };
    this.#record(target, await this.#write("PATCH", locate(target), patch));
    if (resource.resource === "pods") await this.#runPod(target);
  }

  async #delete(target: Target): Promise<void> {
    const path = locate(target);
    const hasFinalizers = listAt(this.#live.get(path)?.object, "metadata", "finalizers").length > 0;
    this.#record(target, await this.#write("DELETE", `${path}?gracePeriodSeconds=0`));
    if (hasFinalizers) this.#record(target, await this.#write("PATCH", path, { metadata: { finalizers: null } }));
    this.#live.delete(path);
    this.#world.count("objects deleted");
  }

  /** The scheduler or the kubelet reports that the pod is stuck, and the kubelet ships a line of its log. */
  async #runPod(target: Target): Promise<void> {
    const { markers, clock, traces, prng } = this.#world;
    const { namespace, name: pod } = target;
    const { object } = this.#live.get(locate(target)) ?? {};
    const node = textAt(object, "spec", "nodeName");
    const message = markers.next("value");
    const reason = prng.pick(["CreateContainerConfigError", "CrashLoopBackOff", "ContainerCreating"]);
    const status =
      node === ""
        ? { conditions: [{ type: "PodScheduled", status: "False", reason: "Unschedulable", message }] }
        : { containerStatuses: [{ name: "app", image: "web", state: { waiting: { reason, message } } }] };
    const before = this.#writer;
    this.#writer = { user: administrator(node === "" ? "system:kube-scheduler" : `system:node:${node}`), headers: {} };
    this.#record(target, await this.#write("PATCH", `${locate(target)}/status`, { status }));
    this.#writer = before;
    if (node === "") return;
    const trace = {
      namespace,
      pod,
      node,
      revision: this.#world.revision,
      atMs: clock.wallMs(),
      line: markers.next("line"),
    };
    const run = { namespace, pod, uid: textAt(object, "metadata", "uid"), container: "app", restart: traces.length };
    const chunk = {
      ...run,
      resourceVersion: String(trace.revision),
      lines: `${logTimeOf(trace.atMs)} o ${trace.line}\n`,
    };
    const user = { commonName: `system:node:${node}`, organizations: ["system:nodes"] };
    const path = `/apis/logs.keelson.io/v1/nodes/${node}/chunks`;
    const answer = await this.#world.send({ method: "POST", path, body: { chunks: [chunk] }, user });
    if (answer.text() !== '{"rejected":[]}') throw new Error(`a log line was not stored: ${answer.text()}`);
    traces.push(trace);
  }

  #record(target: Target, object: JsonObject): void {
    this.#live.set(locate(target), { ...target, object });
    this.written.push({ ...target, revision: this.#world.revision, author: this.#writer.user.commonName });
  }

  /** The writes of one person are one command, and some claim an earlier write as their cause. */
  #person(): Writer {
    const { markers, prng } = this.#world;
    const parent = this.written.length > 0 && prng.chance(0.25) ? prng.pick(this.written) : undefined;
    const headers = {
      "user-agent": "kubectl/v1.34.0",
      "kubectl-session": markers.next("cause"),
      "kubectl-command": markers.next("cause"),
      ...(parent ? causeHeaders(parent.revision, parent.name) : { "keelson-why": markers.next("cause") }),
    };
    return { user: administrator(markers.next("cause")), headers };
  }

  /** It reacts to the latest write, and its reason names that object. */
  #controller(name: string): Writer {
    return { user: administrator("system:kube-controller-manager"), headers: causeHeaders(this.#world.revision, name) };
  }

  async #write(method: string, path: string, body?: object): Promise<JsonObject> {
    const type = method === "PATCH" ? { "content-type": "application/merge-patch+json" } : {};
    const { user, headers } = this.#writer;
    const answer = await this.#world.send({ method, path, body, user, headers: { ...headers, ...type } });
    if (answer.code >= 300) throw new Error(`${method} ${path}: ${answer.text()}`);
    return answer.json() as JsonObject;
  }
}

export function locate({ resource, namespace, name }: Target): string {
  return pathOf(resource, namespace, name);
}

function administrator(commonName: string): Caller {
  return { commonName, organizations: ["system:masters"] };
}

function causeHeaders(revision: number, name: string): HttpHeaders {
  return { "keelson-parent-revision": String(revision), "keelson-why": `follows-${name}` };
}
