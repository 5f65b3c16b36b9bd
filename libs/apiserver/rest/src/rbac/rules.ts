// RBAC rules and what they cover. Matching follows rbac/v1: `*` stands for everything, `*/sub` for a
// subresource of every resource, a non-resource URL may end in `*`.

export type PolicyRule = {
  readonly verbs: readonly string[];
  readonly apiGroups?: readonly string[];
  readonly resources?: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly nonResourceURLs?: readonly string[];
};

/** The authenticated user. */
export type UserInfo = {
  readonly name: string;
  readonly uid: string;
  readonly groups: readonly string[];
  readonly extra: Readonly<Record<string, readonly string[]>>;
};

/** A request's authorization attributes. */
export type Attributes = {
  readonly user: UserInfo;
  readonly verb: string;
  readonly isResource: boolean;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  /** Set if a list or watch selects only the pods of this node. */
  readonly nodeName?: string | undefined;
  /** Set if the request reads the history, where a decision that depends on today's objects does not apply. */
  readonly isHistory?: boolean;
  readonly path: string;
};

/** Attributes of a resource request; omitted fields are empty. */
export function resourceAttributes(
  attributes: Pick<Attributes, "user" | "verb" | "resource"> & Partial<Attributes>,
): Attributes {
  return {
    isResource: true,
    group: "",
    version: "",
    subresource: "",
    namespace: "",
    name: "",
    path: "",
    ...attributes,
  };
}

/** True when `rule` allows what `attributes` names. */
export function ruleAllows(rule: PolicyRule, attributes: Omit<Attributes, "user">): boolean {
  if (!has(rule.verbs, attributes.verb)) return false;
  if (!attributes.isResource) return (rule.nonResourceURLs ?? []).some((url) => urlMatches(url, attributes.path));
  return (
    has(rule.apiGroups, attributes.group) &&
    resourceMatches(rule.resources ?? [], attributes.resource, attributes.subresource) &&
    (rule.resourceNames === undefined ||
      rule.resourceNames.length === 0 ||
      rule.resourceNames.includes(attributes.name))
  );
}

/** The single permissions of `wanted` that no rule of `held` covers, found one by one. */
export function* uncovered(held: readonly PolicyRule[], wanted: readonly PolicyRule[]): Iterable<PolicyRule> {
  for (const rule of wanted) {
    for (const single of breakDown(rule)) {
      if (!held.some((owner) => covers(owner, single))) yield single;
    }
  }
}

/** The first uncovered permission, or undefined if there is none. Used to prevent privilege escalation. */
export function firstUncovered(held: readonly PolicyRule[], wanted: readonly PolicyRule[]): PolicyRule | undefined {
  for (const single of uncovered(held, wanted)) return single;
  return undefined;
}

function has(values: readonly string[] | undefined, wanted: string): boolean {
  return values !== undefined && (values.includes("*") || values.includes(wanted));
}

function resourceMatches(resources: readonly string[], resource: string, subresource: string): boolean {
  const whole = subresource === "" ? resource : `${resource}/${subresource}`;
  return resources.some(
    (candidate) => candidate === "*" || candidate === whole || (subresource !== "" && candidate === `*/${subresource}`),
  );
}

function urlMatches(pattern: string, path: string): boolean {
  if (pattern === "*" || pattern === path) return true;
  return pattern.endsWith("*") && path.startsWith(pattern.replace(/\*+$/, ""));
}

function* breakDown(rule: PolicyRule): Iterable<PolicyRule> {
  const names = rule.resourceNames === undefined || rule.resourceNames.length === 0 ? [undefined] : rule.resourceNames;
  for (const verb of rule.verbs) {
    for (const url of rule.nonResourceURLs ?? []) yield { verbs: [verb], nonResourceURLs: [url] };
    for (const group of rule.apiGroups ?? []) {
      for (const resource of rule.resources ?? []) {
        for (const name of names) {
          yield {
            verbs: [verb],
            apiGroups: [group],
            resources: [resource],
            ...(name === undefined ? {} : { resourceNames: [name] }),
          };
        }
      }
    }
  }
}

function covers(owner: PolicyRule, single: PolicyRule): boolean {
  const verb = single.verbs[0] ?? "";
  if (!has(owner.verbs, verb)) return false;
  const url = single.nonResourceURLs?.[0];
  if (url !== undefined) return (owner.nonResourceURLs ?? []).some((pattern) => urlMatches(pattern, url));
  const whole = single.resources?.[0] ?? "";
  const slash = whole.indexOf("/");
  const [resource, subresource] = slash < 0 ? [whole, ""] : [whole.slice(0, slash), whole.slice(slash + 1)];
  const name = single.resourceNames?.[0];
  const namesCovered =
    owner.resourceNames === undefined ||
    owner.resourceNames.length === 0 ||
    (name !== undefined && owner.resourceNames.includes(name));
  return (
    has(owner.apiGroups, single.apiGroups?.[0] ?? "") &&
    resourceMatches(owner.resources ?? [], resource, subresource) &&
    namesCovered
  );
}
