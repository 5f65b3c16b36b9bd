// Grades changes of roles and bindings by the rights that their subjects gain and lose. Which rights a program uses is not known.
import { type JsonObject, type KubeObject, type Pod, resourceId } from "@keelson/api";
import { accountOf, rulesOfRole } from "@keelson/findings";
import { type Binding, firstUncovered, type PolicyRule, type Subject } from "@keelson/rest";
import { assumptions } from "../assumptions.ts";
import type { Moment } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";
import { allows, bindingOf, controls, instructingTypes, rightsOf } from "../users.ts";
import { isNodeAgent } from "./workloads.ts";

const rbac = "rbac.authorization.k8s.io";
const kinds = ["Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding"];
const everyone = /^system:(?:anonymous|unauthenticated|authenticated|serviceaccounts)$/;

type Edit = Difference<"created" | "deleted" | "field">;

/** What one subject may do by one binding. `namespace` is empty for all namespaces. */
type Grant = { readonly subject: Subject; readonly namespace: string; readonly rules: readonly PolicyRule[] };

function rulesIn(role: KubeObject | undefined): readonly PolicyRule[] {
  return rulesOfRole(role as JsonObject | undefined);
}

/** Returns the grants that go through the role or binding at a moment. */
function grantsThrough({ ref }: Edit, moment: Moment): readonly Grant[] {
  const own = moment.get(ref.resource, ref.namespace, ref.name);
  if (own === undefined) return [];
  const isOfRole = ({ roleRef }: Binding): boolean => roleRef.kind === ref.kind && roleRef.name === ref.name;
  const bindings = ref.kind.endsWith("Binding")
    ? [bindingOf(own)]
    : [...moment.list(`rolebindings.${rbac}`, ref.namespace), ...moment.list(`clusterrolebindings.${rbac}`)]
        .map(bindingOf)
        .filter(isOfRole);
  return bindings.flatMap(({ subjects, namespace, roleRef }) => {
    const rules = rulesIn(moment.get(`${roleRef.kind.toLowerCase()}s.${rbac}`, namespace, roleRef.name));
    return subjects.map((subject) => ({ subject: { namespace, ...subject }, namespace, rules }));
  });
}

function isSameSubject(a: Subject, b: Subject): boolean {
  return a.kind === b.kind && a.name === b.name && (a.kind !== "ServiceAccount" || a.namespace === b.namespace);
}

/** Returns the grants of `from` that give their subject something which no grant of `to` gives it. */
function beyond(from: readonly Grant[], to: readonly Grant[]): readonly Grant[] {
  return from.filter(({ subject, namespace, rules }) => {
    const held = to.filter((one) => isSameSubject(one.subject, subject) && one.namespace === namespace);
    return (
      firstUncovered(
        held.flatMap((one) => one.rules),
        rules,
      ) !== undefined
    );
  });
}

function podOf({ subject }: Grant, moment: Moment): Pod | undefined {
  if (subject.kind !== "ServiceAccount") return undefined;
  return moment.podsAndTemplates(subject.namespace).find((pod) => accountOf(pod as JsonObject).name === subject.name);
}

/** Returns the grants that somebody who remains has lost, and does not have by another binding. */
function losses(difference: Edit, { before, after }: Context): readonly Grant[] {
  return beyond(grantsThrough(difference, before), grantsThrough(difference, after)).filter((grant) => {
    const { kind, namespace = "", name } = grant.subject;
    if (kind !== "ServiceAccount") return true;
    if (after.get("serviceaccounts", namespace, name) === undefined) return false;
    const pod = { metadata: { namespace }, spec: { containers: [], serviceAccountName: name } };
    return firstUncovered(rightsOf(after, pod, grant.namespace), grant.rules) !== undefined;
  });
}

/** A program that was given rights does not work without any, and one that watches the API does not if it may watch nothing. */
function disabledProgram(difference: Edit, context: Context): string | false {
  const watches = (rules: readonly PolicyRule[]): boolean =>
    rules.some(({ verbs }) => verbs.includes("watch") || verbs.includes("*"));
  for (const grant of losses(difference, context)) {
    const pod = podOf(grant, context.after);
    if (pod === undefined) continue;
    const left = rightsOf(context.after, pod, grant.namespace);
    const lost =
      left.length === 0 ? "every right" : watches(grant.rules) && !watches(left) ? "every right to watch" : undefined;
    if (lost !== undefined) return `takes ${lost} from the pods of serviceaccount/${grant.subject.name}`;
  }
  return false;
}

function gains(difference: Edit, { before, after }: Context): readonly Grant[] {
  return beyond(grantsThrough(difference, after), grantsThrough(difference, before));
}

/** Strong rights for everybody open the cluster, and so do all rights for anybody but a ServiceAccount that comes with the change. */
function opening(difference: Edit, context: Context): string | false {
  for (const { subject, rules } of gains(difference, context)) {
    const { kind, name, namespace = "" } = subject;
    const isBroad = everyone.test(name) || (kind === "ServiceAccount" && name === "default");
    const readsSecrets = allows(rules, { verbs: ["get", "list"], group: "", resource: "secrets" });
    if (isBroad && (readsSecrets || allows(rules, { verbs: ["create"], group: "", resource: "pods" })))
      return `lets ${kind} ${name} read Secrets or create pods`;
    const isNew = () =>
      kind === "ServiceAccount" && context.before.get("serviceaccounts", namespace, name) === undefined;
    if (allows(rules, { verbs: ["*"], group: "*", resource: "*" }) && !isNew())
      return `gives ${kind} ${name} all permissions`;
  }
  return false;
}

/** The controller that aggregates roles does not run in a simulation, so such a role must concern no object that exists. */
function reachesByAggregation(role: KubeObject, { after }: Context): boolean {
  if (!Object.keys(role.metadata.labels ?? {}).some((key) => key.includes("aggregate-to"))) return false;
  const verbs = ["get", "list", "create", "update", "delete"];
  return after
    .types()
    .some((type) => allows(rulesIn(role), { ...type, verbs }) && after.list(resourceId(type)).length > 0);
}

function takesNothing(difference: Edit, context: Context): boolean {
  if (difference.type === "deleted" && reachesByAggregation(difference.object, context)) return false;
  if (difference.type === "field" && reachesByAggregation(difference.before, context)) {
    if (firstUncovered(rulesIn(difference.after), rulesIn(difference.before)) !== undefined) return false;
  }
  return losses(difference, context).length === 0 && opening(difference, context) === false;
}

/**
 * Returns whether rights are taken only from operators that have nothing to work on, and whose programs the chart replaces. With an
 * object to work on, even the new version may need a right that its chart no longer gives by default.
 */
function takesFromIdleOperators(difference: Edit, context: Context): boolean {
  const { before, after, simulation } = context;
  if (!simulation.scenario.isChartVersionOnly) return false;
  const isIdle = ({ subject }: Grant): boolean => {
    const { kind, namespace = "", name } = subject;
    const podsIn = (moment: Moment): readonly Pod[] =>
      moment.podsAndTemplates(namespace).filter((pod) => accountOf(pod as JsonObject).name === name);
    const [pod] = kind === "ServiceAccount" ? podsIn(before) : [];
    if (pod === undefined) return false;
    const rights = rightsOf(before, pod, namespace);
    const types = instructingTypes(before, rights);
    const imagesOf = ({ spec }: Pod): string => (spec?.containers ?? []).map(({ image }) => image).join();
    const oldImages = new Set(podsIn(before).map(imagesOf));
    return (
      types.some((type) => controls(rights, type)) &&
      types.every((type) => after.list(resourceId(type)).length === 0) &&
      podsIn(after).every((one) => !oldImages.has(imagesOf(one)) && !isNodeAgent(one))
    );
  };
  const lost = losses(difference, context);
  const role = difference.type === "field" ? difference.before : difference.object;
  return (
    lost.length > 0 &&
    lost.every(isIdle) &&
    !reachesByAggregation(role, context) &&
    disabledProgram(difference, context) === false &&
    opening(difference, context) === false
  );
}

const outgrown = {
  grade: "harmless",
  kinds,
  assumption: "The chart's new version is assumed not to need the permissions that these gave to its idle operator",
  claim: (one: Edit, context: Context) =>
    takesFromIdleOperators(one, context) &&
    "takes permissions from an operator that has no objects, and gets a new version",
} as const;

function lossText(difference: Edit, context: Context): string | false {
  const [grant] = losses(difference, context);
  return (
    grant !== undefined && `takes permissions from ${grant.subject.kind} ${grant.subject.name}, which may need them`
  );
}

const pattern = /^(?:rules|subjects)\b/;

/** The rules about RBAC. */
export const accessRules: readonly Rule[] = [
  { name: "program-loses-binding", grade: "outage", type: "deleted", kinds, claim: disabledProgram },
  { name: "program-loses-rights", grade: "outage", type: "field", kinds, pattern, claim: disabledProgram },
  { name: "opened-by-binding", grade: "degraded", type: "created", kinds, claim: opening },
  { name: "opened-by-edit", grade: "degraded", type: "field", kinds, pattern, claim: opening },
  {
    name: "rights-granted",
    grade: "harmless",
    assumption: assumptions.intendedPermissions,
    type: "created",
    kinds,
    claim: (one, context) => takesNothing(one, context) && "is created",
  },
  {
    name: "unused-rights-deleted",
    grade: "harmless",
    isProof: true,
    type: "deleted",
    kinds,
    claim: (one, context) => takesNothing(one, context) && "is deleted, and nobody who remains loses a right",
  },
  {
    name: "rights-kept",
    grade: "harmless",
    assumption: assumptions.intendedPermissions,
    type: "field",
    kinds,
    pattern,
    claim: (one, context) => takesNothing(one, context) && "takes no right from anybody",
  },
  { name: "binding-outgrown", type: "deleted", ...outgrown },
  { name: "rights-outgrown", type: "field", pattern, ...outgrown },
  { name: "binding-may-be-missed", grade: "unknown", type: "deleted", kinds, claim: lossText },
  { name: "rights-may-be-missed", grade: "unknown", type: "field", kinds, pattern, claim: lossText },
];
