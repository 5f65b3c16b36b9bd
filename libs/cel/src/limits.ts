// Limits of expressions, following Kubernetes. An expression that exceeds one fails with an error that names it.

/** Cost of one evaluation of one expression; about one per value accessed. */
export const expressionCostMax = 1_000_000;
/** Cost of all expressions of one object or policy together. */
export const expressionsCostMax = 10_000_000;
/** Characters of an expression; a longer one is refused before it is read. */
export const expressionLengthMax = 64 * 1024;
/** Length of a string that `replace` may produce. */
export const textLengthMax = 16 * 1024 * 1024;
/** Compiled regular expressions that are kept. */
export const patternsKeptMax = 256;
/** Nesting depth of types, below which everything is `dyn`. */
export const typeDepthMax = 32;
