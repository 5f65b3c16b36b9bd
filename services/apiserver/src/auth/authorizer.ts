// Authorization: the authorizers are consulted in order, the first to allow or deny decides, and the default is to
// deny. Roles and bindings are read from the watch cache and decoded once per change.
import type { Logger } from "@keelson/ports";
import {
  childAt,
  type KubeObject,
  type LabelSelector,
  objectsAt,
  type Selector,
  selectorMatches,
  selectorOf,
  stringAt,
  stringsAt,
} from "@keelson/api";
import {
  type Attributes,
  type Binding,
  type Decision,
  type PolicyRule,
  rbacAuthorize,
  rbacAuthorizeAny,
  type RbacSource,
  rulesFor,
  type UserInfo,
} from "@keelson/rest";
import type { WatchCache } from "../cache/watch-cache.ts";
import type { HookWorld, Retries } from "../egress/kubeconfig-hook.ts";
import type { ObservedGrants } from "./observed-grants.ts";
import type { AuthorizationMode, AuthorizerStep } from "./authorization-config.ts";
import { DecisionCache } from "./decision-cache.ts";
import { createNodeAuthorizer } from "./node-authorizer.ts";
import { AccessWebhook, type Opinion } from "./webhook/access-webhook.ts";

export interface Authorizer {
  /** Asynchronous authorization, which may call webhooks. */
  ask(attributes: Attributes): Promise<Decision>;
  /** Synchronous authorization. A request that needs an uncached webhook decision is not allowed. */
  decide(attributes: Attributes): Decision;
  /** Rules of `user` in a namespace, for SelfSubjectRulesReview and escalation checks. */
  rules(user: UserInfo, namespace: string): readonly PolicyRule[];
  /** Rules of a role; undefined when there is none. */
  rulesOfRole(
    ref: { readonly kind: string; readonly name: string },
    namespace: string,
  ): readonly PolicyRule[] | undefined;
}

export type AuthorizerWorld = HookWorld & Pick<Retries, "sleep"> & { readonly logger: Logger };

/** `world` is only needed for webhooks. */
export function createAuthorizer(
  steps: readonly AuthorizerStep[],
  cache: WatchCache,
  { observed, world }: { readonly observed: ObservedGrants; readonly world: AuthorizerWorld | undefined },
): Authorizer {
  const source = createRbacSource(cache);
  const node = createNodeAuthorizer(cache);
  const rbac = createRbac(cache, source);
  const deciders = steps.map((step) => ({
    step,
    webhook: step.mode === "Webhook" && world !== undefined ? new AccessWebhook(step.webhook, world) : undefined,
  }));
  const observe = (attributes: Attributes, decision: Decision, by?: AuthorizationMode): Decision => {
    observed.note(attributes, decision.allowed ? by : undefined, cache.revision);
    return decision;
  };
  /** The first allow or deny wins. Undefined if `opinionOf` has no decision yet. */
  const decide = (
    attributes: Attributes,
    opinionOf: (webhook: AccessWebhook) => Opinion | undefined,
  ): Decision | undefined => {
    if (attributes.user.groups.includes("system:masters")) return { allowed: true, reason: "" };
    let reason = "";
    for (const { step, webhook } of deciders) {
      if (webhook !== undefined) {
        const opinion = opinionOf(webhook);
        if (opinion === undefined) return undefined;
        if (opinion.verdict !== "nothing")
          return observe(attributes, { allowed: opinion.verdict === "allow", reason: opinion.reason }, step.mode);
        if (opinion.reason !== "") ({ reason } = opinion);
      } else if (step.mode !== "Webhook") {
        const decision = decideBy(step.mode, attributes, rbac, node);
        if (decision.allowed) return observe(attributes, decision, step.mode);
        if (decision.reason !== "") ({ reason } = decision);
      }
    }
    return observe(attributes, { allowed: false, reason });
  };
  const ask = async (attributes: Attributes): Promise<Decision> => {
    const opinions = new Map<AccessWebhook, Opinion>();
    for (;;) {
      const missing: AccessWebhook[] = [];
      const decision = decide(attributes, (webhook) => {
        const opinion = opinions.get(webhook);
        if (opinion === undefined) missing.push(webhook);
        return opinion;
      });
      const [next] = missing;
      if (decision !== undefined || next === undefined) return decision ?? { allowed: false, reason: "" };
      opinions.set(next, await next.ask(attributes));
    }
  };
  return {
    ask,
    decide: (attributes) => {
      const decision = decide(attributes, (webhook) => webhook.known(attributes));
      if (decision !== undefined) return decision;
      void ask(attributes); // fills the cache for the next attempt
      return { allowed: false, reason: "the authorization webhook has not responded yet" };
    },
    rules: (user, namespace) => rulesFor(user, namespace, source),
    rulesOfRole: (ref, namespace) => source.rulesOf(ref, namespace),
  };
}

function decideBy(
  mode: Exclude<AuthorizationMode, "Webhook">,
  attributes: Attributes,
  rbac: (attributes: Attributes) => Decision,
  node: (attributes: Attributes) => Decision,
): Decision {
  switch (mode) {
    case "AlwaysAllow":
      return { allowed: true, reason: "" };
    case "AlwaysDeny":
      return { allowed: false, reason: "Everything is forbidden." };
    case "Node":
      return node(attributes);
    case "RBAC":
      return rbac(attributes);
  }
}

export const rbacResources = ["clusterrolebindings", "rolebindings", "clusterroles", "roles"] as const;

type RbacDecisions = {
  /** The collections of roles and bindings, and their revisions. */
  readonly of: readonly unknown[];
  readonly answers: DecisionCache<Decision>;
  /** The requests that one binding allows share a decision, because its reason would be most of the cache's memory. */
  readonly byReason: Map<string, Decision>;
};

/** Decisions are cached until a role or a binding changes. */
function createRbac(cache: WatchCache, source: RbacSource): (attributes: Attributes) => Decision {
  let known: RbacDecisions | undefined;
  const decisionsOfNow = (): RbacDecisions => {
    const of = rbacResources.flatMap((name) => [cache.collection(name), cache.collection(name).lastRevision]);
    if (known === undefined || !of.every((value, i) => value === known?.of[i]))
      known = { of, answers: new DecisionCache(), byReason: new Map() };
    return known;
  };
  return (attributes) => {
    const { answers, byReason } = decisionsOfNow();
    const decideForAnyName = (): Decision | undefined => {
      const decision = rbacAuthorizeAny(attributes, source);
      if (decision?.allowed !== true) return decision;
      if (!byReason.has(decision.reason)) byReason.set(decision.reason, decision);
      return byReason.get(decision.reason);
    };
    return answers.about(attributes, decideForAnyName) ?? rbacAuthorize(attributes, source);
  };
}

function createRbacSource(cache: WatchCache): RbacSource {
  const clusterBindings = memo(cache, "clusterrolebindings", (objects) => [...objects].map(bindingOf));
  const bindings = memo(cache, "rolebindings", (objects) =>
    Map.groupBy([...objects].map(bindingOf), (binding) => binding.namespace),
  );
  const clusterRoles = memo(cache, "clusterroles", (objects) => {
    const all = [...objects];
    return new Map(all.map((role) => [role.metadata.name ?? "", aggregatedRules(role, all)]));
  });
  const roles = memo(
    cache,
    "roles",
    (objects) =>
      new Map(
        [...objects].map((role) => [`${role.metadata.namespace ?? ""}/${role.metadata.name ?? ""}`, rulesIn(role)]),
      ),
  );
  return {
    clusterBindings,
    bindings: (namespace) => bindings().get(namespace) ?? [],
    rulesOf: (ref, namespace) =>
      ref.kind === "ClusterRole" ? clusterRoles().get(ref.name) : roles().get(`${namespace}/${ref.name}`),
  };
}

/** The rules of a role, or with an aggregationRule those of the roles it selects. Each role is visited once. */
function aggregatedRules(role: KubeObject, all: readonly KubeObject[], seen = new Set<KubeObject>()): PolicyRule[] {
  if (seen.has(role)) return [];
  seen.add(role);
  const selectors = aggregationSelectorsOf(role);
  if (selectors.length === 0) return rulesIn(role);
  const chosen = all.filter(({ metadata }) => selectors.some((selector) => selectorMatches(selector, metadata.labels)));
  return chosen.flatMap((other) => aggregatedRules(other, all, seen));
}

export function aggregationSelectorsOf(role: KubeObject): Selector[] {
  return objectsAt(role, "aggregationRule", "clusterRoleSelectors").map((one) => selectorOf(one as LabelSelector));
}

/** Memoizes `build` until an object of the resource changes. */
function memo<T>(cache: WatchCache, resource: string, build: (objects: Iterable<KubeObject>) => T): () => T {
  let built: { readonly value: T; readonly of: unknown; readonly revision: number } | undefined;
  return () => {
    const collection = cache.collection(resource);
    if (built === undefined || built.of !== collection || built.revision !== collection.lastRevision) {
      const objects = [...collection.objects.range(new Uint8Array(0), undefined)].map(([, cached]) => cached.object);
      built = { value: build(objects), of: collection, revision: collection.lastRevision };
    }
    return built.value;
  };
}

export function bindingOf(object: KubeObject): Binding {
  const ref = childAt(object, "roleRef");
  return {
    name: object.metadata.name ?? "",
    namespace: object.metadata.namespace ?? "",
    roleRef: { kind: stringAt(ref, "kind"), name: stringAt(ref, "name") },
    subjects: objectsAt(object, "subjects").map((subject) => ({
      kind: stringAt(subject, "kind"),
      name: stringAt(subject, "name"),
      ...(stringAt(subject, "namespace") === "" ? {} : { namespace: stringAt(subject, "namespace") }),
    })),
  };
}

/** The rules of a Role or ClusterRole object. */
export function rulesIn(role: KubeObject): PolicyRule[] {
  return objectsAt(role, "rules").map((rule) => ({
    verbs: stringsAt(rule, "verbs"),
    apiGroups: stringsAt(rule, "apiGroups"),
    resources: stringsAt(rule, "resources"),
    resourceNames: stringsAt(rule, "resourceNames"),
    nonResourceURLs: stringsAt(rule, "nonResourceURLs"),
  }));
}
