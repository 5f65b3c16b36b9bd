// The CEL library's value and error classes, re-exported for the rest of the package.
export { EvaluationError as EvaluationFailure } from "@marcbachmann/cel-js";
export { Duration, UnsignedInt } from "@marcbachmann/cel-js/evaluator";
