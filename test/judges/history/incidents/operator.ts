// One person at a terminal: all requests of an operator are one run of kubectl.
import { builtinKinds, type JsonObject, objectAt } from "@keelson/api";
import { must } from "@keelson/base";
import { builtinRef, keyOfRef } from "@keelson/history";
import type { Cluster } from "../cluster.ts";

export const namespace = "shop";

export type Manifest = { readonly kind: string; readonly metadata: object } & Readonly<Record<string, unknown>>;

/** `NAME` in the application's namespace, or `NAMESPACE/NAME`. */
type Name = string;

export class Operator {
  readonly #cluster: Cluster;
  readonly #user: string;
  #session: string;
  #isReplacing = false;
  /** The kind of the application's workload. */
  readonly workload: string;

  constructor(cluster: Cluster, user: string, workload: string) {
    this.#cluster = cluster;
    this.#user = user;
    this.#session = `run-${cluster.prng.u32()}`;
    this.workload = workload;
  }

  async create(...manifests: readonly Manifest[]): Promise<void> {
    for (const manifest of manifests) {
      const { namespace: own = namespace } = manifest.metadata as { namespace?: string };
      await this.#send("POST", pathOf(manifest.kind, `${own}/`), manifest);
    }
  }

  /** From now on, the person deletes an object and creates it again, with two commands, in place of patching it. */
  replacing(): this {
    this.#isReplacing = true;
    return this;
  }

  /** A strategic merge patch. */
  async patch(kind: string, name: Name, patch: object): Promise<void> {
    const path = pathOf(kind, name);
    const patched = await this.#send("PATCH", this.#isReplacing ? `${path}?dryRun=All` : path, patch);
    if (!this.#isReplacing) return;
    await this.delete(kind, name);
    await this.#cluster.sleep(2_000);
    this.#session = `run-${this.#cluster.prng.u32()}`;
    const { name: own, namespace: within, labels } = objectAt(patched, "metadata");
    // As in the manifest that the person has: without what the cluster assigned.
    const addresses = kind === "Service" && { clusterIP: undefined, clusterIPs: undefined };
    const spec = patched["spec"] && { ...objectAt(patched, "spec"), ...addresses };
    await this.create({
      ...patched,
      kind,
      metadata: { name: own, namespace: within, labels },
      spec,
      status: undefined,
    });
  }

  async delete(kind: string, name: Name): Promise<void> {
    await this.#send("DELETE", pathOf(kind, name), undefined);
  }

  /** Switches the machine off, so that its kubelet does not register it again, and deletes its Node. */
  retireNode(name: string): Promise<void> {
    this.#cluster.powerOff(name);
    return this.delete("Node", name);
  }

  async patchNodes(patch: object): Promise<void> {
    for (const node of this.names("Node")) await this.patch("Node", node, patch);
  }

  scale(replicas: number): Promise<void> {
    return this.patch(this.workload, "web", { spec: { replicas } });
  }

  patchTemplate(template: object): Promise<void> {
    return this.patch(this.workload, "web", { spec: { template } });
  }

  patchPod(spec: object): Promise<void> {
    return this.patchTemplate({ spec });
  }

  patchContainer(fields: object): Promise<void> {
    return this.patchPod({ containers: [{ name: "web", ...fields }] });
  }

  get(kind: string, name: Name): JsonObject | undefined {
    return storedObject(this.#cluster, kind, name);
  }

  names(kind: string): readonly string[] {
    return storedObjects(this.#cluster, kind).map(({ metadata }) => (metadata as { name: string }).name);
  }

  async #send(method: string, path: string, body: unknown): Promise<JsonObject> {
    const type = method === "PATCH" ? "application/strategic-merge-patch+json" : "application/json";
    const headers = { "kubectl-session": this.#session, "content-type": type };
    const answer = await this.#cluster.send({ user: this.#user, method, path, body, headers });
    if (answer.code >= 300) throw new Error(`${method} ${path}: ${JSON.stringify(answer.body["message"])}`);
    return answer.body;
  }
}

function locate(kindName: string, name: Name) {
  const kind = must(
    builtinKinds.all.find((one) => one.kind === kindName && one.version === "v1"),
    `${kindName} is a built-in kind`,
  );
  const [own = "", within = namespace] = name.split("/").reverse();
  return { kind, ref: builtinRef([kind.resource, kind.group].filter(Boolean).join("."), within, own) };
}

function pathOf(kindName: string, name: Name): string {
  const { kind, ref } = locate(kindName, name);
  const root = kind.group === "" ? "/api/v1" : `/apis/${kind.group}/v1`;
  return [root, ...(kind.namespaced ? ["namespaces", ref.namespace] : []), kind.resource, ref.name]
    .filter(Boolean)
    .join("/");
}

export function storedObject({ api }: Cluster, kind: string, name: Name): JsonObject | undefined {
  return api.server.objects.cached(keyOfRef(locate(kind, name).ref))?.object as JsonObject | undefined;
}

/** Those in the application's namespace. */
export function storedObjects({ api }: Cluster, kind: string): readonly JsonObject[] {
  return api.server.objects.cachedBelow(keyOfRef(locate(kind, "").ref)) as readonly JsonObject[];
}
