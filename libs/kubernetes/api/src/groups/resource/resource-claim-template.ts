// The strategy of ResourceClaimTemplate.
import type { ResourceClaimTemplate } from "../../gen/resource-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { validateAnnotations, validateLabels } from "../../validation/object-meta-validation.ts";
import { defaultRequests, validateDeviceClaim } from "./device-claim.ts";

export const resourceClaimTemplateStrategy = defineStrategy<ResourceClaimTemplate>({
  defaults: ({ spec }) => defaultRequests(spec?.spec?.devices),
  validate({ spec }, problems) {
    const { labels, annotations, ...others } = spec.metadata ?? {};
    const at = problems.at("spec").at("metadata");
    validateLabels(labels, at.at("labels"));
    validateAnnotations(annotations, at.at("annotations"));
    for (const [field, value] of Object.entries(others))
      if (value !== undefined && value !== null) at.at(field === "uid" ? "uID" : field).forbidden("cannot be set");
    validateDeviceClaim(spec.spec.devices, problems.at("spec").at("spec").at("devices"));
  },
  validateUpdate: ({ spec }, old, problems) => problems.at("spec").immutable(spec, old.spec),
});
