// The error of an evaluation. It is thrown, and caught by the operators that can ignore an error in an operand.

export class EvaluationFailure extends Error {}

/** Throws without capturing a stack trace: a comprehension may fail, and recover, once per element. */
export function fail(message: string): never {
  const failure = Object.create(EvaluationFailure.prototype) as EvaluationFailure;
  failure.message = message;
  throw failure;
}

export function noSuchOverload(): never {
  return fail("no such overload");
}
