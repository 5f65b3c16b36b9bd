// The syntax tree. Operators are calls with cel-go's names, such as `_+_`, and macros are expanded while parsing.
import type { Value } from "../runtime/value.ts";

/** `Notes` is what a pass adds to every node. `at` is the offset that errors point to. */
export type Expr<Notes = unknown> = Notes & { readonly at: number } & (
    | { readonly kind: "literal"; readonly value: Value }
    | { readonly kind: "ident"; readonly name: string }
    /** `isTest`: the argument of `has()`. */
    | { readonly kind: "select"; readonly operand: Expr<Notes>; readonly field: string; readonly isTest: boolean }
    /** The receiver of a member call is its first argument. */
    | {
        readonly kind: "call";
        readonly name: string;
        readonly isMember: boolean;
        readonly args: readonly Expr<Notes>[];
      }
    | { readonly kind: "list"; readonly items: readonly Item<Notes>[] }
    | { readonly kind: "map"; readonly entries: readonly (Item<Notes> & { readonly key: Expr<Notes> })[] }
    | { readonly kind: "struct"; readonly name: string; readonly fields: readonly FieldInit<Notes>[] }
    /** Evaluates `result` with `name` bound to `value`. */
    | { readonly kind: "bind"; readonly name: string; readonly value: Expr<Notes>; readonly result: Expr<Notes> }
    /** A fold over `range`: the accumulator starts as `initial`, and becomes `step` while `condition` holds. */
    | {
        readonly kind: "comprehension";
        readonly variables: readonly string[];
        readonly range: Expr<Notes>;
        readonly initial: Expr<Notes>;
        readonly condition: Expr<Notes>;
        readonly step: Expr<Notes>;
        readonly result: Expr<Notes>;
      }
  );

export type ExprOf<Kind extends Expr["kind"], Notes = unknown> = Extract<Expr<Notes>, { readonly kind: Kind }>;

/** `isOptional`: written with `?`, and left out when the value is `optional.none()`. */
export type Item<Notes = unknown> = { readonly value: Expr<Notes>; readonly isOptional: boolean };

export type FieldInit<Notes = unknown> = Item<Notes> & { readonly name: string; readonly at: number };

/** The accumulator of a comprehension. No expression can spell this name. */
export const accumulator = "@result";

/** The receiver of `optMap` and `optFlatMap`, which is bound so that it is evaluated once. */
export const optionalReceiver = "@optional";

export function childrenOf<Notes>(expr: Expr<Notes>): readonly Expr<Notes>[] {
  switch (expr.kind) {
    case "literal":
    case "ident":
      return [];
    case "select":
      return [expr.operand];
    case "call":
      return expr.args;
    case "list":
      return expr.items.map(({ value }) => value);
    case "map":
      return expr.entries.flatMap(({ key, value }) => [key, value]);
    case "struct":
      return expr.fields.map(({ value }) => value);
    case "bind":
      return [expr.value, expr.result];
    case "comprehension":
      return [expr.range, expr.initial, expr.condition, expr.step, expr.result];
  }
}

/** `a.b.c` for a chain of selections on an identifier; undefined for anything else. */
export function qualifiedNameOf(expr: Expr): string | undefined {
  if (expr.kind === "ident") return expr.name;
  if (expr.kind !== "select" || expr.isTest) return undefined;
  const prefix = qualifiedNameOf(expr.operand);
  return prefix === undefined ? undefined : `${prefix}.${expr.field}`;
}
