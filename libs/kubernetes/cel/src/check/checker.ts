// The type checker ("Gradual Type Checking" in the CEL language definition). It resolves names and overloads, and
// returns a copy of the tree with the type of every node. After an error it continues, to report the others too.
import type { Overload } from "../library/overload.ts";
import { typeNameOf, type Value } from "../runtime/value.ts";
import { accumulator, type Expr, type ExprOf, type Item, qualifiedNameOf } from "../syntax/ast.ts";
import type { Issue } from "../syntax/issues.ts";
import { Inference, moreGeneral } from "./inference.ts";
import {
  boolType,
  dynType,
  errorType,
  formatType,
  intType,
  isDynamic,
  isSameType,
  listOf,
  mapOf,
  namedType,
  optionalName,
  optionalOf,
  paramOf,
  type StaticType,
} from "./static-type.ts";

export type Notes = {
  type: StaticType;
  /** Of a call: the overloads that its arguments may match at run time. */
  readonly overloads?: readonly Overload[];
  /** Of an identifier: whether a macro binds it. */
  readonly isLocal?: boolean;
  /** Of an identifier that names a type or an enum value. */
  readonly constant?: Value | undefined;
};

export type Checked = Expr<Notes>;

/** What names refer to. */
export type Declarations = {
  readonly identifier: (name: string) => { readonly type: StaticType; readonly constant?: Value } | undefined;
  readonly overloads: (name: string) => readonly Overload[] | undefined;
  /** The type of a struct literal, and the types of the fields that it may set. */
  readonly struct: (name: string) => StructDeclaration | undefined;
  readonly isNullUniversal: boolean;
};

export type StructDeclaration = {
  readonly type: StaticType;
  readonly fieldType: (name: string) => StaticType | undefined;
};

export type CheckResult = {
  readonly root: Checked;
  readonly issues: readonly Issue[];
  /** The declared variables that the expression refers to. */
  readonly references: ReadonlySet<string>;
};

export function check(expr: Expr, declarations: Declarations): CheckResult {
  return new Checker(declarations).whole(expr);
}

class Checker {
  readonly #declarations: Declarations;
  readonly #inference: Inference;
  readonly #locals: { readonly name: string; readonly type: StaticType }[] = [];
  readonly #nodes: Checked[] = [];
  readonly #issues: Issue[] = [];
  readonly #references = new Set<string>();

  constructor(declarations: Declarations) {
    this.#declarations = declarations;
    this.#inference = new Inference(declarations.isNullUniversal);
  }

  whole(expr: Expr): CheckResult {
    const root = this.#check(expr);
    for (const node of this.#nodes) node.type = this.#inference.resolve(node.type, true);
    return { root, issues: this.#issues, references: this.#references };
  }

  #check(expr: Expr): Checked {
    const node = this.#byKind(expr);
    this.#nodes.push(node);
    return node;
  }

  #byKind(expr: Expr): Checked {
    switch (expr.kind) {
      case "literal":
        return { ...expr, type: namedType(typeNameOf(expr.value)) };
      case "ident":
        return this.#identifier(expr.name, expr.at) ?? { ...expr, type: this.#undeclared(expr.name, expr.at) };
      case "select":
        return this.#select(expr);
      case "call":
        return this.#call(expr);
      case "list": {
        const items = expr.items.map((item) => this.#item(item));
        return { ...expr, items, type: listOf(this.#join(items.map((item) => this.#itemType(item)))) };
      }
      case "map": {
        const entries = expr.entries.map((entry) => ({ key: this.#check(entry.key), ...this.#item(entry) }));
        const keys = this.#join(entries.map(({ key }) => key.type));
        return { ...expr, entries, type: mapOf(keys, this.#join(entries.map((entry) => this.#itemType(entry)))) };
      }
      case "struct":
        return this.#struct(expr);
      case "bind": {
        const value = this.#check(expr.value);
        this.#locals.push({ name: expr.name, type: value.type });
        const result = this.#check(expr.result);
        this.#locals.pop();
        return { ...expr, value, result, type: this.#inference.resolve(result.type) };
      }
      case "comprehension":
        return this.#comprehension(expr);
    }
  }

  /** `written` may be qualified. A local variable hides every name that starts with it. */
  #identifier(written: string, at: number): Checked | undefined {
    const [first] = written.split(".", 1);
    const local = this.#locals.findLast(({ name }) => name === first);
    if (local !== undefined) return first === written ? { kind: "ident", at, ...local, isLocal: true } : undefined;
    const name = withoutRoot(written);
    const declared = this.#declarations.identifier(name);
    if (declared === undefined) return undefined;
    if (declared.constant === undefined) this.#references.add(name);
    return { kind: "ident", name, at, type: declared.type, constant: declared.constant };
  }

  #select(expr: ExprOf<"select">): Checked {
    const name = qualifiedNameOf(expr);
    const identifier = name === undefined ? undefined : this.#identifier(name, expr.at);
    if (identifier !== undefined) return identifier;
    const operand = this.#check(expr.operand);
    const type = this.#fieldType(operand.type, expr.field, expr.at);
    return { ...expr, operand, type: expr.isTest ? boolType : type };
  }

  #fieldType(operandType: StaticType, field: string, at: number): StaticType {
    const type = this.#inference.resolve(operandType);
    if (type.name === optionalName) return optionalOf(this.#fieldType(paramOf(type), field, at));
    if (type.kind === "map") return paramOf(type, 1);
    if (type.kind === "struct") return type.fieldType?.(field) ?? this.#report(at, `undefined field '${field}'`);
    if (type.kind === "parameter") this.#inference.unify([dynType], [type]);
    else if (!isDynamic(type)) this.#report(at, `type '${formatType(type)}' does not support field selection`);
    return dynType;
  }

  #call(written: ExprOf<"call">): Checked {
    const expr = this.#withNamespace(written);
    const args = expr.args.map((arg) => this.#check(arg));
    const [first, second] = args;
    if (expr.name === "_?._" && first !== undefined && second?.kind === "literal") {
      const type = this.#fieldType(first.type, second.value as string, expr.at);
      const isChained = this.#inference.resolve(first.type).name === optionalName;
      return { ...expr, args, type: isChained ? type : optionalOf(type) };
    }
    if (expr.name === "_&&_" || expr.name === "_||_") {
      const areBool = args.map((arg) => this.#require(arg, boolType));
      return { ...expr, args, type: areBool.includes(false) ? errorType : boolType };
    }
    const declared = this.#declarations.overloads(expr.name);
    if (declared === undefined) return { ...expr, args, type: this.#undeclared(expr.name, expr.at) };
    return { ...expr, args, ...this.#resolveOverloads(expr, declared, args) };
  }

  /** `sets.contains(a, b)` is parsed as a call on the receiver `sets`. */
  #withNamespace(expr: ExprOf<"call">): ExprOf<"call"> {
    const [receiver, ...args] = expr.args;
    if (!expr.isMember || receiver === undefined) return { ...expr, name: withoutRoot(expr.name) };
    const namespace = qualifiedNameOf(receiver);
    if (namespace === undefined) return expr;
    const name = `${withoutRoot(namespace)}.${expr.name}`;
    return this.#declarations.overloads(name) === undefined ? expr : { ...expr, name, isMember: false, args };
  }

  #resolveOverloads(expr: ExprOf<"call">, declared: readonly Overload[], args: readonly Checked[]): Notes {
    const given = args.map(({ type }) => type);
    const overloads: Overload[] = [];
    let type: StaticType | undefined;
    for (const overload of declared) {
      if (overload.isMember !== expr.isMember || overload.params.length !== given.length) continue;
      const [result = dynType, ...params] = this.#inference.instantiate([overload.result, ...overload.params]);
      if (!this.#inference.unify(given, params)) continue;
      overloads.push(overload);
      const resolved = this.#inference.resolve(result);
      type = type === undefined || isSameType(type, resolved) ? resolved : dynType;
    }
    if (type !== undefined) return { type, overloads };
    const names = given.map((one) => formatType(this.#inference.resolve(one, true)));
    const signature = expr.isMember ? `${names[0]}.(${names.slice(1).join(", ")})` : `(${names.join(", ")})`;
    return { type: this.#report(expr.at, `found no matching overload for '${expr.name}' applied to '${signature}'`) };
  }

  #item({ value, isOptional }: Item): Item<Notes> {
    return { value: this.#check(value), isOptional };
  }

  #itemType({ value, isOptional }: Item<Notes>): StaticType {
    if (!isOptional || isDynamic(value.type)) return value.type;
    if (value.type.name === optionalName) return paramOf(value.type);
    return this.#mismatch(value, optionalOf(value.type));
  }

  /** The element type of a literal. */
  #join(types: readonly StaticType[]): StaticType {
    if (types.length === 0) return this.#inference.newVariable();
    return types.reduce((joined, type) =>
      this.#inference.unify([joined], [type]) ? moreGeneral(joined, type) : dynType,
    );
  }

  #struct(expr: ExprOf<"struct">): Checked {
    const name = withoutRoot(expr.name);
    const declared = this.#declarations.struct(name);
    if (declared === undefined) return { ...expr, fields: [], type: this.#undeclared(expr.name, expr.at) };
    const fields = expr.fields.map((written) => {
      const field = { ...written, ...this.#item(written) };
      const wanted = declared.fieldType(field.name) ?? this.#report(field.at, `undefined field '${field.name}'`);
      const given = this.#itemType(field);
      if (!this.#inference.unify([wanted], [given]))
        this.#report(
          field.at,
          `expected type of field '${field.name}' is '${formatType(wanted)}' but provided type is '${formatType(given)}'`,
        );
      return field;
    });
    return { ...expr, name, fields, type: declared.type };
  }

  #comprehension(expr: ExprOf<"comprehension">): Checked {
    const range = this.#check(expr.range);
    const initial = this.#check(expr.initial);
    const types = this.#variableTypes(range, expr.variables.length);
    const outer = this.#locals.length;
    this.#locals.push(
      { name: accumulator, type: initial.type },
      ...expr.variables.map((name, index) => ({ name, type: types[index] ?? dynType })),
    );
    const condition = this.#check(expr.condition);
    const step = this.#check(expr.step);
    this.#require(step, initial.type);
    const result = this.#check(expr.result);
    this.#locals.length = outer;
    return { ...expr, range, initial, condition, step, result, type: this.#inference.resolve(result.type) };
  }

  #variableTypes(range: Checked, count: number): readonly StaticType[] {
    const type = this.#inference.resolve(range.type);
    if (type.kind === "map") return type.params;
    if (type.kind === "list") return count === 1 ? type.params : [intType, paramOf(type)];
    if (isDynamic(type) || type.kind === "parameter") {
      this.#inference.unify([dynType], [type]);
      return [dynType, dynType];
    }
    const message = `expression of type '${formatType(type)}' cannot be range of a comprehension (must be list, map, or dynamic)`;
    return [this.#report(range.at, message), errorType];
  }

  #require(node: Checked, wanted: StaticType): boolean {
    if (this.#inference.unify([node.type], [wanted])) return true;
    this.#mismatch(node, wanted);
    return false;
  }

  #mismatch(node: Checked, wanted: StaticType): StaticType {
    return this.#report(node.at, `expected type '${formatType(wanted)}' but found '${formatType(node.type)}'`);
  }

  #undeclared(name: string, at: number): StaticType {
    return this.#report(at, `undeclared reference to '${name}' (in container '')`);
  }

  #report(at: number, message: string): StaticType {
    this.#issues.push({ at, message });
    return errorType;
  }
}

function withoutRoot(name: string): string {
  return name.startsWith(".") ? name.slice(1) : name;
}
