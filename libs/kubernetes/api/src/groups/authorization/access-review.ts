// Validation of SubjectAccessReview and of its variants for one namespace and for the client itself.
import type { ResourceAttributes, SubjectAccessReviewSpec } from "../../gen/authorization-v1.ts";
import type { KubeObject } from "../../object/kube-object.ts";
import { labelKeyProblems, labelValueProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

/** A LocalSubjectAccessReview must have the namespace of its request already. */
export function validateAccessReview(review: KubeObject, problems: Problems): void {
  const spec = (review["spec"] ?? {}) as SubjectAccessReviewSpec;
  const { resourceAttributes: resource, nonResourceAttributes: path } = spec;
  const { namespace, managedFields: _managed, ...metadata } = review.metadata;
  const isLocal = review.kind === "LocalSubjectAccessReview";
  const at = problems.at("spec");
  if (resource !== undefined && path !== undefined)
    at.at("nonResourceAttributes").invalid(path, "cannot be specified in combination with resourceAttributes");
  if (resource === undefined && path === undefined)
    at.at("resourceAttributes").invalid(
      null,
      "exactly one of nonResourceAttributes or resourceAttributes must be specified",
    );
  if (review.kind !== "SelfSubjectAccessReview" && spec.user === undefined && spec.groups === undefined)
    at.at("user").invalid("", "at least one of user or group must be specified");
  for (const field of ["fieldSelector", "labelSelector"] as const)
    validateSelector(resource ?? {}, field, at.at("resourceAttributes").at(field));
  if (Object.values(metadata).some((value) => value !== undefined && value !== null))
    problems.at("metadata").invalid(review.metadata, isLocal ? "must be empty except for namespace" : "must be empty");
  if (!isLocal) return;
  if (resource !== undefined && resource.namespace !== namespace)
    at.at("resourceAttributes.namespace").invalid(resource.namespace ?? "", "must match metadata.namespace");
  if (path !== undefined) at.at("nonResourceAttributes").invalid(path, "disallowed on this kind of request");
}

/** An unknown operator is allowed, because a newer client may ask. */
function validateSelector(
  resource: ResourceAttributes,
  field: "fieldSelector" | "labelSelector",
  problems: Problems,
): void {
  if (resource[field] === undefined) return;
  const { rawSelector, requirements } = resource[field];
  if (rawSelector !== undefined && requirements !== undefined)
    problems.at("rawSelector").invalid(rawSelector, "may not specified at the same time as requirements");
  if (rawSelector === undefined && requirements === undefined)
    problems.at("requirements").required(`when ${problems.path} is specified, requirements or rawSelector is required`);
  problems.at("requirements").each(requirements, ({ key, operator, values }, at) => {
    if (field === "labelSelector") {
      at.at("key").optionalText(key, labelKeyProblems);
      at.at("values").each(values, (value, valueAt) => valueAt.optionalText(value, labelValueProblems));
    } else if (key === "") at.at("key").required("must be specified");
    if ((operator === "In" || operator === "NotIn") && values === undefined)
      at.at("values").required("must be specified when `operator` is 'In' or 'NotIn'");
    if ((operator === "Exists" || operator === "DoesNotExist") && values !== undefined)
      at.at("values").forbidden("may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
  });
}
