// Limits of expressions, following Kubernetes. An expression that exceeds one fails with an error that names it.

/** Cost of one evaluation of one expression; about one per value accessed. */
export const expressionCostMax = 1_000_000;
/** Cost of all expressions of one object or policy together. */
export const expressionsCostMax = 10_000_000;
/** Characters of an expression; a longer one is rejected before it is parsed. */
export const expressionLengthMax = 100_000;
/** Nested parentheses, literals and arguments. */
export const nestingMax = 250;
/** Depth of the syntax tree after macro expansion, which bounds the recursion of every later pass. */
export const treeDepthMax = 1_000;
/** Steps of type inference for one expression. A type can double in size with each macro. */
export const inferenceStepsMax = 2_000_000;
/** Errors that are reported for one expression. */
export const issuesMax = 100;
/** Length of a string that a function may produce. */
export const textLengthMax = 16 * 1024 * 1024;
/** Compiled regular expressions that are kept. */
export const patternsKeptMax = 256;
/** Time zones that are kept. */
export const timeZonesKeptMax = 64;
/** Bytes of the largest request, from which the size of a value without a limit in its schema is estimated. */
export const requestBytesMax = 3 * 1024 * 1024;
