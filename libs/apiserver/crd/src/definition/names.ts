// Decides which of a CRD's names are accepted. A name that another resource in the group already uses is a conflict.
// Follows upstream's naming controller.
import type { CustomResourceDefinition } from "@keelson/api";
import { approvalAnnotation, isProtectedGroup } from "./approval.ts";
import { conditionOf, type NewCondition, withConditions } from "./conditions.ts";

type Names = CustomResourceDefinition["spec"]["names"];

/**
 * The definition with its accepted names and the conditions NamesAccepted and Established. `others` are the other
 * definitions of the cluster. `now`: RFC 3339.
 */
export function acceptNames(
  definition: CustomResourceDefinition,
  others: readonly CustomResourceDefinition[],
  now: string,
): CustomResourceDefinition {
  const taken = others.flatMap(({ spec, status }) =>
    spec.group === definition.spec.group && status?.acceptedNames !== undefined ? [status.acceptedNames] : [],
  );
  const resources = new Set(
    taken.flatMap(({ plural, singular, shortNames }) => [plural, singular, ...(shortNames ?? [])]),
  );
  const kinds = new Set(taken.flatMap(({ kind, listKind }) => [kind, listKind]));
  const wanted = definition.spec.names;
  const accepted: { -readonly [Name in keyof Names]: Names[Name] } = {
    plural: "",
    kind: "",
    ...definition.status?.acceptedNames,
    categories: wanted.categories,
  };
  let conflict: { readonly reason: string; readonly message: string } | undefined;
  const ask = (field: "plural" | "singular" | "kind" | "listKind", inUse: ReadonlySet<unknown>): void => {
    const name = wanted[field] ?? "";
    if (name !== accepted[field] && inUse.has(name))
      conflict = { reason: `${field.charAt(0).toUpperCase()}${field.slice(1)}Conflict`, message: usedText(name) };
    else accepted[field] = name;
  };
  ask("plural", resources);
  ask("singular", resources);
  const used = (wanted.shortNames ?? []).filter(
    (name) => accepted.shortNames?.includes(name) !== true && resources.has(name),
  );
  if (used.length === 0) accepted.shortNames = wanted.shortNames;
  else {
    const texts = used.map(usedText);
    const message = texts.length === 1 ? (texts[0] ?? "") : `[${texts.join(", ")}]`;
    conflict = { reason: "ShortNamesConflict", message };
  }
  ask("kind", kinds);
  ask("listKind", kinds);
  const named: CustomResourceDefinition = {
    ...definition,
    status: { ...definition.status, acceptedNames: accepted },
  };
  return withConditions(named, [...conditionsFor(definition, conflict), ...approvalOf(definition)], now);
}

function usedText(name: string): string {
  return `${JSON.stringify(name)} is already in use`;
}

/** The approval condition, for CRDs in protected groups. */
function approvalOf({ metadata, spec }: CustomResourceDefinition): NewCondition[] {
  if (!isProtectedGroup(spec.group)) return [];
  const type = "KubernetesAPIApprovalPolicyConformant";
  const given = metadata.annotations?.[approvalAnnotation] ?? "";
  if (/^https?:\/\//.test(given))
    return [{ type, status: "True", reason: "ApprovedAnnotation", message: `approved in ${given}` }];
  if (given.startsWith("unapproved"))
    return [
      { type, status: "False", reason: "UnapprovedAnnotation", message: `not approved: ${JSON.stringify(given)}` },
    ];
  const message = `protected groups must have approval annotation "${approvalAnnotation}", see https://github.com/kubernetes/enhancements/pull/1111`;
  return [{ type, status: "False", reason: "MissingAnnotation", message }];
}

/** An established CRD stays established, even if its names later conflict. */
function conditionsFor(
  definition: CustomResourceDefinition,
  conflict: { readonly reason: string; readonly message: string } | undefined,
): NewCondition[] {
  const names: NewCondition =
    conflict === undefined
      ? { type: "NamesAccepted", status: "True", reason: "NoConflicts", message: "no conflicts found" }
      : { type: "NamesAccepted", status: "False", ...conflict };
  if (conditionOf(definition, "Established")?.status === "True") return [names];
  const established: NewCondition =
    conflict === undefined
      ? {
          type: "Established",
          status: "True",
          reason: "InitialNamesAccepted",
          message: "the initial names have been accepted",
        }
      : { type: "Established", status: "False", reason: "NotAccepted", message: "not all names are accepted" };
  return [names, established];
}
