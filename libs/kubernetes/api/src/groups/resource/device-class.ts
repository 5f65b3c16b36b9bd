// The strategy of DeviceClass.
import type { DeviceClass } from "../../gen/resource-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { isExtendedResource } from "../../validation/resources.ts";
import { listItemsMax, validateConfiguration, validateList, validateSelectors } from "./device-rules.ts";

export const deviceClassStrategy = defineStrategy<DeviceClass>({
  hasGeneration: true,
  validate({ spec: { selectors, config, extendedResourceName: name } }, problems) {
    const at = problems.at("spec");
    validateSelectors(selectors, at.at("selectors"));
    validateList(config, { max: listItemsMax, each: validateConfiguration }, at.at("config"));
    if (name !== undefined && !isExtendedResource(name))
      at.at("extendedResourceName").invalid(name, "must be a valid extended resource name");
  },
});
