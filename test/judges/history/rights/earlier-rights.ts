// What one caller could read at an earlier revision. It evaluates the roles and bindings of that one revision, as
// Kubernetes documents RBAC, and shares no code with the product. `Oracle.checkEvaluator` compares it with the API.
import type { GroundTruth, TrueVersion } from "./ground-truth.ts";
import type { Caller, Trace } from "./world.ts";

export type Question = Readonly<Record<"verb" | "group" | "resource" | "namespace" | "name", string>>;

type Rule = Partial<Record<"verbs" | "apiGroups" | "resources" | "resourceNames", readonly string[]>>;
type Subject = { readonly kind: string; readonly name: string; readonly namespace?: string };

/** The fields of roles and bindings. The generator aggregates with `matchLabels` only. */
type RbacObject = {
  readonly metadata: { readonly labels?: Readonly<Record<string, string>> };
  readonly rules?: readonly Rule[];
  readonly aggregationRule?: { readonly clusterRoleSelectors: readonly { readonly matchLabels: object }[] };
  readonly roleRef?: { readonly kind: string; readonly name: string };
  readonly subjects?: readonly Subject[];
};

export class EarlierRights {
  readonly #truth: GroundTruth;
  readonly #caller: Caller;
  readonly #node: string | undefined;
  readonly #rules = new Map<string, readonly Rule[]>();

  constructor(truth: GroundTruth, caller: Caller) {
    this.#truth = truth;
    this.#caller = caller;
    this.#node = /^system:node:(.+)$/.exec(caller.commonName)?.[1];
  }

  /** Whether RBAC allowed the request to this caller. A ServiceAccount is another caller once it has been created again. */
  allowed(revision: number, { verb, group, resource, namespace, name }: Question): boolean {
    const [, home, account] = /^system:serviceaccount:(.+):(.+)$/.exec(this.#caller.commonName) ?? [];
    if (account !== undefined && revision < this.#truth.creationOf(`serviceaccounts/${home}/${account}`)) return false;
    const has = (list: readonly string[] = [], value: string): boolean => list.includes("*") || list.includes(value);
    return this.#rulesAt(revision, namespace).some(
      ({ verbs, apiGroups, resources, resourceNames = [] }) =>
        has(verbs, verb) &&
        has(apiGroups, group) &&
        has(resources, resource) &&
        (resourceNames.length === 0 || resourceNames.includes(name)),
    );
  }

  /** The rule: the version is current, or the caller could read it when it last was, or has the whole past. */
  couldRead(version: TrueVersion, { isHistory = false } = {}): boolean {
    const { ref, until } = version;
    const last = until - 1;
    if (until === Infinity || this.#mayReveal("past", ref.namespace, last)) return true;
    return (
      this.couldList(version, last, { isHistory }) ||
      this.allowed(last, { ...ref, verb: "get", namespace: this.#homeOf(version) })
    );
  }

  /** Whether a list or a watch, of all objects or of this name, would have shown the version at a revision. */
  couldList(version: TrueVersion, revision: number, { isHistory = false } = {}): boolean {
    const { ref } = version;
    const allows = (verb: string): boolean =>
      ["", ref.name].some((name) => this.allowed(revision, { ...ref, verb, name }));
    if (allows("list") || allows("watch")) return true;
    // In the history API, a kubelet's own permissions cover only the pods of its node.
    const isForNode =
      (ref.resource === "services" && !isHistory) || (ref.resource === "pods" && version.node === this.#node);
    return this.#node !== undefined && isForNode && revision >= this.#truth.creationOf(`minions/${this.#node}`);
  }

  /** The further condition for the values of a Secret. */
  maySeeValues({ ref, until }: TrueVersion): boolean {
    return ref.resource !== "secrets" || until === Infinity || this.#mayReveal("oldsecrets", ref.namespace, until - 1);
  }

  couldReadLogOf(trace: Trace): boolean {
    return this.#couldAsk(trace, { group: "", resource: "pods/log" }, ["get"]);
  }

  couldReadUsageOf(trace: Trace): boolean {
    return this.#couldAsk(trace, { group: "metrics.k8s.io", resource: "pods" }, ["get", "list", "watch"]);
  }

  hasWholePastOf({ namespace, revision }: Pick<Trace, "namespace" | "revision">): boolean {
    return this.#mayReveal("past", namespace, revision);
  }

  #couldAsk(trace: Trace, what: Pick<Question, "group" | "resource">, verbs: readonly string[]): boolean {
    const deleted = this.#truth.deletionOf(trace);
    if (deleted === Infinity || this.hasWholePastOf(trace)) return true;
    const { namespace, pod } = trace;
    return verbs.some((verb) =>
      (verb === "get" ? [pod] : ["", pod]).some((name) =>
        this.allowed(deleted - 1, { ...what, verb, namespace, name }),
      ),
    );
  }

  /** A permission of today. Within a namespace it does not reach an earlier one of that name. */
  #mayReveal(resource: string, namespace: string, revision: number): boolean {
    const within = this.#truth.isOfEarlierNamespace(namespace, revision) ? "" : namespace;
    const question = { verb: "reveal", group: "history.keelson.io", resource, namespace: within, name: "" };
    return this.allowed(this.#truth.revision, question);
  }

  /** A request for one Namespace counts as being within it. */
  #homeOf({ ref }: TrueVersion): string {
    return ref.resource === "namespaces" ? ref.name : ref.namespace;
  }

  #rulesAt(revision: number, namespace: string): readonly Rule[] {
    const id = `${revision}/${namespace}`;
    const rules = this.#rules.get(id) ?? this.#readRules(revision, namespace);
    this.#rules.set(id, rules);
    return rules;
  }

  #readRules(revision: number, namespace: string): readonly Rule[] {
    const objects = (resource: string, within: string): ReadonlyMap<string, RbacObject> => {
      const versions = this.#truth.stateAt(revision, resource).filter(({ ref }) => ref.namespace === within);
      return new Map(versions.map(({ ref, object }) => [ref.name, object as RbacObject]));
    };
    const clusterRoles = objects("clusterroles", "");
    const bindings = [...objects("clusterrolebindings", "").values(), ...objects("rolebindings", namespace).values()];
    return bindings
      .filter(({ subjects = [] }) => subjects.some((subject) => this.#is(subject)))
      .flatMap(({ roleRef }) =>
        roleRef?.kind === "Role"
          ? (objects("roles", namespace).get(roleRef.name)?.rules ?? [])
          : rulesOfClusterRole(clusterRoles.get(roleRef?.name ?? ""), [...clusterRoles.values()]),
      );
  }

  #is({ kind, name, namespace }: Subject): boolean {
    const { commonName, organizations } = this.#caller;
    if (kind === "Group") return name === "system:authenticated" || organizations.includes(name);
    return commonName === (kind === "User" ? name : `system:serviceaccount:${namespace}:${name}`);
  }
}

function rulesOfClusterRole(role: RbacObject | undefined, all: readonly RbacObject[]): readonly Rule[] {
  const parts = new Set(role === undefined ? [] : [role]);
  for (const { aggregationRule } of parts)
    for (const { matchLabels } of aggregationRule?.clusterRoleSelectors ?? [])
      for (const other of all)
        if (Object.entries(matchLabels).every(([key, value]) => other.metadata.labels?.[key] === value))
          parts.add(other);
  return [...parts].flatMap(({ aggregationRule, rules = [] }) => (aggregationRule === undefined ? rules : []));
}
