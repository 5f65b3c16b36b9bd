// The strategy of ResourceClaimTemplate.
import type { ResourceClaimTemplate } from "../../gen/resource-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { defaultRequests } from "./device-claim.ts";

export const resourceClaimTemplateStrategy = defineStrategy<ResourceClaimTemplate>({
  defaults: ({ spec }) => defaultRequests(spec?.spec?.devices),
  validateUpdate: ({ spec }, old, problems) => problems.at("spec").immutable(spec, old.spec),
});
