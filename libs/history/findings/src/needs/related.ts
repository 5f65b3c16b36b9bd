// Follows the graph of references from an object of any kind to the problems behind its own: those of what it owns, of
// what its fields refer to, and of what its message names. This is what makes one cause one problem.
import { controllerReference, type JsonObject, textAt } from "@keelson/api";
import { inventoryIn } from "../cluster/inventory.ts";
import {
  builtinRef,
  displayName,
  type Found,
  isCustom,
  type ObjectRef,
  refKey,
  resourceName,
} from "../cluster/object-ref.ts";
import { isSuperseded, schedulesOf, scheduleWords } from "../cluster/series.ts";
import { ownedBy } from "../cluster/workloads.ts";
import { fieldReferencesOf, ownersOf } from "../graph/field-references.ts";
import { hasName } from "../graph/mentions.ts";
import { inventoryMax, relatedKindsMax } from "../limits.ts";
import { type Context, ifMissing, isOver, type Problem, problemsOf, severityOf, weightiest } from "../rule.ts";
import { isTrouble, type Statement, statementOf } from "../status/statement.ts";

const ownable = [
  "deployments.apps",
  "statefulsets.apps",
  "daemonsets.apps",
  "jobs.batch",
  "persistentvolumeclaims",
  "pods",
];

/** The CustomResourceDefinition of an object, if it has one that could be read. */
export function definitionOf({ cluster }: Context, ref: ObjectRef): JsonObject | undefined {
  if (!isCustom(ref)) return undefined;
  return cluster.get(builtinRef("customresourcedefinitions.apiextensions.k8s.io", "", resourceName(ref)))?.object;
}

/** What an object says about itself. */
export function statementAbout(context: Context, found: Found): Statement | undefined {
  return context.cluster.once(found, "statement", () => statementOf(found.object, definitionOf(context, found.ref)));
}

/** The present problems of the workloads that a custom object owns, and of the objects in its inventory. */
export function partProblems(context: Context, found: Found): readonly Problem[] {
  const { cluster } = context;
  if (!isCustom(found.ref)) return [];
  const inventory = inventoryIn(found);
  if (inventory.length > inventoryMax)
    cluster.reachLimit(
      found.ref,
      `only ${inventoryMax} objects in the inventory of ${displayName(found.ref)} were looked for`,
    );
  const listed = inventory.slice(0, inventoryMax).flatMap((entry) => cluster.refOfKind(entry) ?? []);
  const parts = [
    ...ownable.flatMap((resource) => ownedBy(cluster, found, resource)),
    ...listed.flatMap((ref) => cluster.get(ref) ?? []),
  ];
  const problems = [...parts.flatMap(context.examine), ...listed.flatMap((ref) => ifMissing(context, ref))];
  return weightiest(problems.filter((problem) => !isOver(context, problem)));
}

/** The problems that an object in trouble probably follows from. `message` is what it says about its trouble. */
export function dependencyProblems(context: Context, found: Found, message: string): readonly Problem[] {
  const { cluster } = context;
  // An owner sums up the state of its dependents, so it is their effect even if they name it.
  const excluded = new Set([found.ref, ...ownersOf(cluster, found)].map(refKey));
  const references = fieldReferencesOf(cluster, found).filter(({ ref }) => !excluded.has(refKey(ref)));
  const referenced = references.flatMap(({ ref }) => cluster.get(ref) ?? []);
  // Without the object's own word, a missing one may be optional, or something that it is about to create.
  const missing = references
    .filter(({ ref }) => /not found|not exist|missing/i.test(message) && hasName(message, ref.name))
    .filter(({ ref }) => !referenced.some((other) => other.ref.name === ref.name))
    .flatMap(({ ref, path }) => ifMissing(context, ref, { field: { ref: found.ref, path, value: ref.name } }));
  const failing = (objects: readonly Found[]): readonly Problem[] => {
    const others = objects.filter(
      (one) => !excluded.has(refKey(one.ref)) && (!isCustom(one.ref) || isTrouble(statementAbout(context, one))),
    );
    return problemsOf(context, new Set(others)).filter(
      (problem) => severityOf(problem) === "failing" && !isOver(context, problem),
    );
  };
  const dependents = customDependentsOf(context, found);
  const named = [
    ...missing,
    ...failing([...referenced.filter(({ ref }) => hasName(message, ref.name)), ...namedIn(context, found, message)]),
  ];
  return named.length > 0 ? named : failing([...referenced, ...dependents]);
}

/** The UID of an object's controller, if that is at hand and says that it does not work. */
export function failingControllerOf(context: Context, found: Found): string | undefined {
  const uid = textAt(controllerReference(found.object), "uid");
  if (uid === "") return undefined;
  const controller = ownersOf(context.cluster, found)
    .flatMap((ref) => context.cluster.peek(ref) ?? [])
    .find(({ object }) => textAt(object, "metadata", "uid") === uid);
  return controller !== undefined && isTrouble(statementAbout(context, controller)) ? uid : undefined;
}

/** The problems of the present runs of a custom object that is a schedule. */
export function runProblems(context: Context, schedule: Found): readonly Problem[] {
  const { cluster } = context;
  const { namespace, name } = schedule.ref;
  if (!scheduleWords.test(textAt(schedule.object, "kind"))) return [];
  const runs = relatedResources(context, schedule)
    .flatMap((resource) => cluster.list(resource, namespace))
    .filter((run) => run !== schedule && schedulesOf(run).includes(name) && isSuperseded(cluster, run) === false);
  return problemsOf(context, runs).filter((problem) => severityOf(problem) === "failing");
}

/** The custom objects that an object owns. An operator's own kinds are read for that, and others count if they are at hand. */
function customDependentsOf(context: Context, owner: Found): readonly Found[] {
  if (!isCustom(owner.ref)) return [];
  const resources = new Set([
    ...relatedResources(context, owner).slice(0, relatedKindsMax),
    ...customResources(context),
  ]);
  return [...resources].flatMap((resource) => ownedBy(context.cluster, owner, resource));
}

/** The resources in the API group of a custom object, and in the groups below that. */
function relatedResources({ cluster }: Context, { ref }: Found): readonly string[] {
  return cluster.kinds
    .filter(({ group, namespaced }) => `.${group}`.endsWith(`.${ref.group}`) && namespaced === (ref.namespace !== ""))
    .map(resourceName);
}

function customResources({ cluster }: Context): readonly string[] {
  return cluster.once(customResources, "", () =>
    cluster.resources().filter((one) => isCustom(builtinRef(one, "", ""))),
  );
}

/** The objects that a message names: with their namespace, with their kind, or by a name that is no plain word. */
function namedIn(context: Context, speaker: Found, message: string): readonly Found[] {
  const { cluster } = context;
  if (/\bnodes?\b/i.test(message)) cluster.isListed("nodes", "");
  const byName = cluster.once(namedIn, "", () => {
    const resources = ["nodes", "services", ...ownable, ...customResources(context)];
    return Map.groupBy(
      resources.flatMap((resource) => cluster.atHand(resource, "")),
      ({ ref }) => ref.name,
    );
  });
  const words = message.match(/[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?/gi) ?? [];
  const letters = message.toLowerCase().replaceAll(/[^a-z]/g, "");
  return [...new Set(words.flatMap((word) => [word, word.split(".", 1)[0] ?? ""]))]
    .flatMap((word) => byName.get(word) ?? [])
    .filter(({ ref: { namespace, name }, object }) => {
      const hasKind = letters.includes(textAt(object, "kind").toLowerCase());
      // An object's messages have its own name, which other objects of the application share.
      if (name === speaker.ref.name && !hasKind) return false;
      if (hasName(message, `${namespace}/${name}`) || hasName(message, `${name}.${namespace}`)) return true;
      return ["", speaker.ref.namespace].includes(namespace) && (hasKind || /[.-]/.test(name));
    });
}

/** The problems of the custom objects that should have created a missing Secret: those of its name, or with it as `spec.secretName`. */
export function makerProblems(context: Context, secret: ObjectRef): readonly Problem[] {
  if (resourceName(secret) !== "secrets" || !context.cluster.isMissing(secret)) return [];
  const isMaker = ({ ref, object }: Found): boolean =>
    textAt(object, "spec", "secretName") === secret.name ||
    (/secrets$/.test(ref.resource) && (textAt(object, "spec", "target", "name") || ref.name) === secret.name);
  const makers = customResources(context).flatMap((resource) =>
    context.cluster.atHand(resource, secret.namespace).filter(isMaker),
  );
  const needsIt = ({ causes = [] }: Problem): boolean => causes.some(({ ref }) => refKey(ref) === refKey(secret));
  return problemsOf(context, makers).filter(
    (problem) => problem.reason === "ConditionUnmet" && severityOf(problem) === "failing" && !needsIt(problem),
  );
}
