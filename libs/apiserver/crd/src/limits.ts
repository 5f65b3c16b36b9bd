// Limits of definitions and of their validation rules, following Kubernetes.

/** Nesting depth of a schema. */
export const schemaDepthMax = 100;
export const selectableFieldsMax = 8;
export const deprecationWarningLengthMax = 256;
/** Estimated cost of one expression, over all the values that it may run on. */
export const ruleCostMax = 10_000_000;
/** Estimated cost of all expressions of one schema. */
export const schemaCostMax = 100_000_000;
/** Length of the message that a `messageExpression` may produce. */
export const messageLengthMax = 5_120;
