// Turns the declared strategy of a kind into the functions that the verbs call, and adds what all kinds share:
// separating spec from status, copying objects into drafts, validating metadata, and ratcheting.
import { conform } from "../decode/conform.ts";
import { builtinStrategies } from "../groups/builtin-strategies.ts";
import type { Kind } from "../kinds/kind.ts";
import { stripped } from "../managed/track.ts";
import { draftOf } from "../object/json.ts";
import type { KubeObject } from "../object/kube-object.ts";
import { definition } from "../schema/schema.ts";
import type { FieldProblem } from "../status/status.ts";
import {
  defaultNameRule,
  validateClientMetadata,
  validateFinalizerDomains,
  validateObjectMeta,
} from "../validation/object-meta-validation.ts";
import { Problems } from "../validation/problems.ts";
import { clientMetadata, withStatusOf } from "./status-update.ts";
import type { AnyStrategy, KindStrategy } from "./strategy.ts";

const plainStrategy: AnyStrategy = {};
const customStrategy: AnyStrategy = { hasGeneration: true, allowUnconditionalUpdate: false };
const built = new WeakMap<Kind, KindStrategy>();

/** The strategy of a kind. Kinds without one get generic behaviour. */
export function strategyOf(kind: Kind): KindStrategy {
  const known = built.get(kind);
  if (known !== undefined) return known;
  const declared = kind.definition === undefined ? customStrategy : builtinStrategies[kind.definition];
  const strategy = buildStrategy(kind, kind.strategy ?? declared ?? plainStrategy);
  built.set(kind, strategy);
  return strategy;
}

function buildStrategy(kind: Kind, spec: AnyStrategy): KindStrategy {
  const hasStatus = kind.subresources.some((subresource) => subresource.name === "status");
  const statusKeeps = spec.statusKeeps ?? (kind.definition === undefined ? clientMetadata : []);
  return {
    defaults: (object) => changed(object, spec.defaults),
    prepareForCreate: (object) => {
      if (!hasStatus) return changed(object, spec.onCreate);
      const status = kind.definition === undefined ? undefined : (spec.initialStatus?.(object) ?? {});
      return changed(withStatus(object, status), spec.onCreate);
    },
    prepareForUpdate: (object, old, subresource) => {
      const own = spec.subresources?.[subresource];
      if (own !== undefined) return own.prepare(object, old);
      if (subresource === "status") {
        const updated = withStatusOf(withZeroStatus(object, kind), old, statusKeeps);
        return spec.onStatusUpdate?.(updated, old) ?? updated;
      }
      const kept = hasStatus ? withStatus(object, old["status"]) : object;
      return spec.onUpdate === undefined ? kept : changed(kept, (draft) => spec.onUpdate?.(draft, old));
    },
    prepareForDelete: (object, now) => spec.onDelete?.(object, now) ?? object,
    validateCreate: (object) => {
      const problems = new Problems();
      validateObject(object, { kind, spec }, problems);
      spec.validateCreate?.(object, problems);
      return problems.found;
    },
    validateUpdate: (object, old, subresource) => ratchetedProblems(object, old, { kind, spec, subresource }),
    warningsOnCreate: (object) => spec.warnings?.(object, undefined) ?? [],
    warningsOnUpdate: (object, old, subresource) => {
      if (subresource === "status") return spec.statusWarnings?.(object, old) ?? [];
      return subresource === "" || subresource === "scale" ? (spec.warnings?.(object, old) ?? []) : [];
    },
    allowUnconditionalUpdate: spec.allowUnconditionalUpdate ?? true,
    allowCreateOnUpdate: spec.allowCreateOnUpdate ?? false,
    hasGeneration: spec.hasGeneration ?? false,
    deletion: spec.deletion ?? {},
    generationCountsAnnotations: spec.generationCountsAnnotations ?? false,
    hasStatusApart: spec.hasStatusApart ?? false,
  };
}

type Rules = { readonly kind: Kind; readonly spec: AnyStrategy };
type UpdateRules = Rules & { readonly subresource: string };

/**
 * The problems that an update introduces. The stored object may predate a rule or a default, so what an update that
 * changes nothing would be rejected for is not held against this one. Custom resources ratchet by their schema instead.
 */
function ratchetedProblems(object: KubeObject, stored: KubeObject, rules: UpdateRules): readonly FieldProblem[] {
  const { kind, spec, subresource } = rules;
  let problems = new Problems();
  spec.subresources?.[subresource]?.validateTarget?.(stored, problems);
  if (problems.found.length > 0) return problems.found;
  validateUpdate(object, stored, rules, problems);
  if (problems.found.length > 0 && kind.definition !== undefined) {
    const old = changed(stored, spec.defaults);
    problems = Problems.tolerating((known) => validateUpdate(old, old, rules, known));
    validateUpdate(object, old, rules, problems);
  }
  return problems.found;
}

function validateUpdate(object: KubeObject, old: KubeObject, rules: UpdateRules, problems: Problems): void {
  const { spec, subresource } = rules;
  const own = spec.subresources?.[subresource];
  if (own !== undefined || subresource === "status") {
    validateClientMetadata(object.metadata, problems.at("metadata"));
    validateFinalizerDomains(object, rules.kind, problems.at("metadata"));
  }
  if (own !== undefined) own.validate?.(object, old, problems);
  else if (subresource === "status") spec.validateStatus?.(object, old, problems);
  else {
    validateObject(object, rules, problems);
    spec.validateUpdate?.(object, old, problems);
  }
}

function validateObject(object: KubeObject, { kind, spec }: Rules, problems: Problems): void {
  validateObjectMeta(object, kind, spec.nameProblems ?? defaultNameRule, problems.at("metadata"));
  validateFinalizerDomains(object, kind, problems.at("metadata"));
  spec.validate?.(object, problems);
}

function changed(object: KubeObject, change: AnyStrategy["defaults"]): KubeObject {
  if (change === undefined) return object;
  // managedFields are half of an object, no strategy changes them, and their field sets are shared between objects.
  const { managedFields } = object.metadata;
  const draft = draftOf(managedFields === undefined ? object : stripped(object));
  change(draft);
  if (managedFields !== undefined) Object.assign(draft.metadata, { managedFields });
  return draft as KubeObject;
}

/** Gives a built-in object that has no status the fields that Go always writes. */
function withZeroStatus(object: KubeObject, kind: Kind): KubeObject {
  if (object["status"] !== undefined || kind.definition === undefined) return object;
  const type = definition(kind.definition).fields?.get("status")?.type;
  const zero = type?.of === "definition" ? conform({}, type.name) : undefined;
  return zero?.ok === true ? withStatus(object, zero.value) : object;
}

function withStatus(object: KubeObject, status: unknown): KubeObject {
  const { status: _given, ...rest } = object;
  return (status === undefined ? rest : { ...rest, status }) as KubeObject;
}
