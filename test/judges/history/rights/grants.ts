// The callers of a run, and random RBAC rules for them that change over time.
import type { Activity } from "./activity.ts";
import { pathOf, resources } from "./resources.ts";
import type { Caller, World } from "./world.ts";

const group = "rbac.authorization.k8s.io";

export const people: readonly Caller[] = [
  { commonName: "ada", organizations: ["developers"] },
  { commonName: "bob", organizations: ["developers", "operators"] },
  { commonName: "cy", organizations: [] },
];

/** What a worker holds besides its kubelet's credential. It may list pods, but sees only their addresses and labels. */
export const podNetwork: Caller = { commonName: "system:pod-network", organizations: [] };

export function kubeletOf(node: string): Caller {
  return { commonName: `system:node:${node}`, organizations: ["system:nodes"] };
}

const subjects = [
  ...[...people, ...people].map(({ commonName }) => ({ kind: "User", name: commonName })),
  ...["developers", "operators", "system:nodes"].map((name) => ({ kind: "Group", name })),
];

const verbSets = [["get"], ["get"], ["list"], ["watch"], ["get", "list"], ["get", "list", "watch"], ["create"], ["*"]];

export class Grants {
  readonly #world: World;
  readonly #activity: Activity;
  /** The paths of the bindings. Those of a deleted namespace are gone. */
  readonly #bindings: string[] = [];

  constructor(world: World, activity: Activity) {
    this.#world = world;
    this.#activity = activity;
  }

  /** Binds a new role or one of the cluster's own, in a namespace or in all of them. */
  async add(within?: string): Promise<void> {
    const { prng, markers } = this.#world;
    const namespace = within ?? (prng.chance(0.25) ? "" : prng.pick(this.#activity.namespaces));
    const subject = prng.pick(subjects);
    const metadata = { name: markers.next("name") };
    const isOwn = prng.chance(0.75);
    const kind = isOwn && namespace !== "" && prng.chance(0.6) ? "Role" : "ClusterRole";
    if (isOwn) {
      const rules = Array.from({ length: 1 + prng.below(3) }, () => this.#rule(namespace));
      await this.#create(pathOf({ group, resource: `${kind.toLowerCase()}s` }, kind === "Role" ? namespace : ""), {
        metadata,
        rules,
      });
    }
    const roleRef = { kind, name: isOwn ? metadata.name : prng.pick(["view", "edit", "admin"]) };
    const path = pathOf({ group, resource: namespace === "" ? "clusterrolebindings" : "rolebindings" }, namespace);
    await this.#create(path, { metadata, roleRef, subjects: [subject] });
    this.#bindings.push(`${path}/${metadata.name}`);
    this.#world.count(`bindings of a ${subject.kind} ${namespace === "" ? "in all namespaces" : "in one namespace"}`);
  }

  async revokeSome(): Promise<void> {
    for (const path of this.#bindings.splice(0)) {
      if (this.#world.prng.chance(0.5)) this.#bindings.push(path);
      else if ((await this.#world.send({ method: "DELETE", path })).code === 200) this.#world.count("bindings revoked");
    }
  }

  #rule(namespace: string): object {
    const { prng } = this.#world;
    const verbs = prng.pick(verbSets);
    const target = this.#activity.anyTarget(undefined, namespace || undefined);
    const pod = this.#activity.anyTarget("pods", namespace || undefined);
    const own = { apiGroups: [target.resource.group], resources: [target.resource.resource] };
    const log = { apiGroups: [""], resources: ["pods/log"] };
    const rules = {
      "one resource": own,
      "a name": { ...own, resourceNames: [target.name] },
      "the empty name": { ...prng.pick([own, log]), resourceNames: [""] },
      "a subresource": { ...own, resources: [`${target.resource.resource}/status`] },
      "another group": { ...own, apiGroups: ["other.example.com"] },
      "the core group": { apiGroups: [""], resources: ["*"] },
      "every group": { apiGroups: ["*"], resources: [...resources.map(({ resource }) => resource), "namespaces"] },
      "pods and Secrets": { apiGroups: [""], resources: ["pods", "secrets"] },
      logs: log,
      "a pod's log": { ...log, resourceNames: [pod.name] },
      usage: { apiGroups: ["metrics.k8s.io"], resources: ["pods", "nodes"] },
      "tags and erasures": { apiGroups: ["", "history.keelson.io"], resources: ["secrets", "tags", "erasures"] },
    };
    const [name, rule] = prng.pick(Object.entries(rules));
    this.#world.count(`rules on ${name}`);
    return { ...rule, verbs: name === "tags and erasures" ? ["*"] : verbs };
  }

  async #create(path: string, body: object): Promise<void> {
    const answer = await this.#world.send({ method: "POST", path, body });
    if (answer.code !== 201) throw new Error(`POST ${path}: ${answer.text()}`);
  }
}
