// The types that the CEL library passes to a macro, which its own declarations omit.
import type { ASTNode } from "@marcbachmann/cel-js";

export type ValueType = { readonly kind: string; readonly keyType?: ValueType; readonly valueType?: ValueType };

/** The variables in scope. */
export type Scope = {
  forkWithVariable(name: string, type: ValueType): Scope;
  reuse(parent: Scope): Scope;
  setIterValue(value: unknown, evaluator: unknown): Scope;
};

export type Checker = {
  check(node: ASTNode, scope: Scope): ValueType;
  getType(name: string): ValueType;
  createError(code: string, text: string, node: ASTNode): Error;
  readonly registry: { getOptionalType(type: ValueType): ValueType; getListType(type: ValueType): ValueType };
};

export type Evaluator = { run(node: ASTNode, scope: Scope): unknown };

export type Expansion = { readonly ast: ASTNode; readonly args: readonly ASTNode[]; readonly receiver: ASTNode };
