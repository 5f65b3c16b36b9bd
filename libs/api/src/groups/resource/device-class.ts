// The strategy of DeviceClass.
import type { DeviceClass } from "../../gen/resource-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";

export const deviceClassStrategy = defineStrategy<DeviceClass>({ hasGeneration: true });
