// The conditions of a CustomResourceDefinition, and whether its resource is served.
import type { CustomResourceDefinition, KubeObject } from "@keelson/api";

type Status = NonNullable<CustomResourceDefinition["status"]>;
export type Condition = NonNullable<Status["conditions"]>[number];
export type ConditionType = "NamesAccepted" | "Established" | "Terminating" | "KubernetesAPIApprovalPolicyConformant";

export function conditionOf(definition: CustomResourceDefinition, type: ConditionType): Condition | undefined {
  return definition.status?.conditions?.find((condition) => condition.type === type);
}

export function isTrue(definition: CustomResourceDefinition, type: ConditionType): boolean {
  return conditionOf(definition, type)?.status === "True";
}

/** Names that were accepted once are served even while new ones are in conflict. */
export function isServed(definition: CustomResourceDefinition): boolean {
  return isTrue(definition, "Established");
}

export type NewCondition = Omit<Condition, "type" | "lastTransitionTime"> & { readonly type: ConditionType };

/** `now` (RFC 3339) becomes lastTransitionTime only if the status changes. */
function withCondition(conditions: readonly Condition[], next: NewCondition, now: string): readonly Condition[] {
  const before = conditions.find(({ type }) => type === next.type);
  const since = before?.status === next.status ? (before.lastTransitionTime ?? now) : now;
  const { type, status, reason, message } = next;
  const made: Condition = { lastTransitionTime: since, message, reason, status, type };
  if (before === undefined) return [...conditions, made];
  return conditions.map((condition) => (condition === before ? made : condition));
}

/** The definition with these conditions set. */
export function withConditions(
  definition: CustomResourceDefinition,
  next: readonly NewCondition[],
  now: string,
): CustomResourceDefinition & KubeObject {
  const before = definition.status?.conditions ?? [];
  const conditions = next.reduce((all, condition) => withCondition(all, condition, now), before);
  return { ...definition, status: { ...definition.status, conditions } } as CustomResourceDefinition & KubeObject;
}
