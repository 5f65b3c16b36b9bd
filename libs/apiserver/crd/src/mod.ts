// Custom resources: from a stored CustomResourceDefinition to the kinds that are served.
export { acceptNames } from "./definition/names.ts";
export { conditionOf, isServed, isTrue, withCondition, withConditions } from "./definition/conditions.ts";
export { cleanupFinalizer, customResourceDefinitionStrategy, finishedCleanup } from "./definition/strategy.ts";
export type { ConversionWebhook, Converted } from "./definition/conversion.ts";
export { conversionReview, readConversion } from "./definition/conversion.ts";
export { customKinds } from "./definition/kinds.ts";

// Pruning and defaulting
export { applyDefaults, withoutNulls } from "./schema/defaults.ts";
export { prune } from "./schema/prune.ts";
export type { Schema } from "./schema/schema.ts";
export * from "./deprecated.ts";
