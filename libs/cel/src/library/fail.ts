// Fails an expression at run time with cel-go's error message.
import { EvaluationError } from "@marcbachmann/cel-js";

export function fail(message: string): never {
  throw new EvaluationError(message);
}
