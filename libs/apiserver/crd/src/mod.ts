// Custom resources: from a stored CustomResourceDefinition to the kinds that are served.
export { acceptNames } from "./definition/names.ts";
export { cleanupFinalizer, customResourceDefinitionStrategy, finishedCleanup } from "./definition/strategy.ts";
export type { ConversionWebhook } from "./definition/conversion.ts";
export { conversionReview, readConversion } from "./definition/conversion.ts";
export { customKinds } from "./definition/kinds.ts";

// Pruning and defaulting
export { applyDefaults, withoutNulls } from "./schema/defaults.ts";
export type { Schema } from "./schema/schema.ts";
