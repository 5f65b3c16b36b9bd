// The callers of a run, and random RBAC rules for them that change over time.
import type { Activity } from "./activity.ts";
import { pathOf, resources } from "./resources.ts";
import type { Caller, World } from "./world.ts";

const group = "rbac.authorization.k8s.io";

export const people: readonly Caller[] = [
  { commonName: "ada", organizations: ["developers"] },
  { commonName: "bob", organizations: ["developers", "operators"] },
  { commonName: "cy", organizations: [] },
  { commonName: "system:serviceaccount:default:robot", organizations: [] },
];

/** What a worker holds besides its kubelet's credential. It may list pods, but sees only their addresses and labels. */
export const podNetwork: Caller = { commonName: "system:pod-network", organizations: [] };

export function kubeletOf(node: string): Caller {
  return { commonName: `system:node:${node}`, organizations: ["system:nodes"] };
}

const subjects = [
  ...[...people, ...people].map(({ commonName }) => ({ kind: "User", name: commonName })),
  { kind: "ServiceAccount", namespace: "default", name: "robot" },
  ...["developers", "operators", "system:nodes"].map((name) => ({ kind: "Group", name })),
];

const verbSets = [["get"], ["get"], ["list"], ["watch"], ["get", "list"], ["get", "list", "watch"], ["create"], ["*"]];

/** The labels by which ClusterRoles select each other. Those of a run can do so in a circle. */
const aggregationLabels = ["a", "b", `${group}/aggregate-to-view`];

const accounts = "/api/v1/namespaces/default/serviceaccounts";

/** A role of the run. `namespace` is that of its binding. */
type OwnRole = { readonly kind: string; readonly namespace: string; readonly name: string };

export class Grants {
  readonly #world: World;
  readonly #activity: Activity;
  /** The paths of the bindings. Those of a deleted namespace are gone. */
  readonly #bindings: string[] = [];
  readonly #roles: OwnRole[] = [];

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
    const isOwn = prng.chance(0.6);
    const kind = isOwn && namespace !== "" && prng.chance(0.6) ? "Role" : "ClusterRole";
    if (isOwn) await this.#writeRole({ kind, namespace, name: metadata.name });
    const builtIn = ["view", "view", "edit", "admin", "system:past-reader", "system:old-secrets-reader"];
    const roleRef = { kind, name: isOwn ? metadata.name : prng.pick(builtIn) };
    const path = pathOf({ group, resource: namespace === "" ? "clusterrolebindings" : "rolebindings" }, namespace);
    await this.#create(path, { metadata, roleRef, subjects: [subject] });
    this.#bindings.push(`${path}/${metadata.name}`);
    this.#world.count(`bindings of a ${subject.kind} ${namespace === "" ? "in all namespaces" : "in one namespace"}`);
  }

  /** Creates the ServiceAccount among the callers, in place of any earlier one. */
  async replaceAccount(): Promise<void> {
    if ((await this.#world.send({ method: "DELETE", path: `${accounts}/robot` })).code === 200)
      this.#world.count("ServiceAccounts replaced");
    await this.#create(accounts, { metadata: { name: "robot" } });
  }

  /** One change of who may do what. An object that it picks may have gone with its namespace. */
  async change(): Promise<void> {
    const { prng, markers } = this.#world;
    const binding = this.#bindings.length === 0 ? undefined : prng.pick(this.#bindings);
    const role = this.#roles.length === 0 ? undefined : prng.pick(this.#roles);
    const choice = prng.below(10);
    if (choice < 3 || binding === undefined || role === undefined) return this.add();
    if (choice === 3) return this.replaceAccount();
    if (choice === 4) return this.#writeRole({ kind: "ClusterRole", namespace: "", name: markers.next("name") });
    if (choice < 7) return this.#writeRole(role);
    if (choice === 7)
      return void (await this.#world.send({ method: "DELETE", path: prng.pick([binding, pathOfRole(role)]) }));
    const headers = { "content-type": "application/merge-patch+json" };
    const body = { subjects: [prng.pick(subjects), prng.pick(subjects)] };
    if ((await this.#world.send({ method: "PATCH", path: binding, headers, body })).code === 200)
      this.#world.count("subjects changed");
  }

  /** Creates the role, or gives it other rules and labels. */
  async #writeRole(role: OwnRole): Promise<void> {
    const { prng } = this.#world;
    const isClusterRole = role.kind === "ClusterRole";
    const labelled = (labels: readonly string[]): object => ({ [prng.pick(labels)]: "true" });
    const labels = isClusterRole && prng.chance(0.6) ? labelled(aggregationLabels) : {};
    const isAggregated = isClusterRole && prng.chance(0.3);
    const contents = isAggregated
      ? { aggregationRule: { clusterRoleSelectors: [{ matchLabels: labelled(aggregationLabels) }] } }
      : { rules: Array.from({ length: 1 + prng.below(3) }, () => this.#rule(role.namespace)) };
    const body = { metadata: { name: role.name, labels }, ...contents };
    const answer = await this.#world.send({ method: "PUT", path: pathOfRole(role), body });
    if (answer.code >= 300) throw new Error(`PUT ${pathOfRole(role)}: ${answer.text()}`);
    if (!this.#roles.includes(role)) this.#roles.push(role);
    this.#world.count(isAggregated ? "aggregated roles" : answer.code === 200 ? "roles changed" : "roles created");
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
      // These change most often.
      "the names of pods and Secrets": {
        apiGroups: [""],
        resources: ["pods", "secrets"],
        resourceNames: [pod.name, ...this.#activity.namesOf("secrets", pod.namespace)],
      },
      "the empty name": { ...prng.pick([own, log]), resourceNames: [""] },
      "a subresource": { ...own, resources: [`${target.resource.resource}/status`] },
      "another group": { ...own, apiGroups: ["other.example.com"] },
      "the core group": { apiGroups: [""], resources: ["*"] },
      "every group": { apiGroups: ["*"], resources: [...resources.map(({ resource }) => resource), "namespaces"] },
      "pods and Secrets": { apiGroups: [""], resources: ["pods", "secrets"] },
      logs: log,
      "a pod's log": { ...log, resourceNames: [pod.name] },
      usage: { apiGroups: ["metrics.k8s.io"], resources: ["pods", "nodes"] },
      "the past": { apiGroups: ["history.keelson.io"], resources: [prng.pick(["past", "oldsecrets"])] },
      "tags and erasures": { apiGroups: ["", "history.keelson.io"], resources: ["secrets", "tags", "erasures"] },
    };
    const [name, rule] = prng.pick(Object.entries(rules));
    this.#world.count(`rules on ${name}`);
    return {
      ...rule,
      verbs: name === "tags and erasures" || (name === "the past" && prng.chance(0.7)) ? ["*"] : verbs,
    };
  }

  async #create(path: string, body: object): Promise<void> {
    const answer = await this.#world.send({ method: "POST", path, body });
    if (answer.code !== 201) throw new Error(`POST ${path}: ${answer.text()}`);
  }
}

function pathOfRole({ kind, namespace, name }: OwnRole): string {
  return pathOf({ group, resource: `${kind.toLowerCase()}s` }, kind === "Role" ? namespace : "", name);
}
