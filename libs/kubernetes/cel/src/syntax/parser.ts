// A recursive-descent parser for the grammar of the CEL language definition, with optional selection (`a.?b`, `a[?b]`,
// `[?a]`). It stops at the first error.
import { nestingMax, treeDepthMax } from "../limits.ts";
import { isInt64, isUint64, Uint } from "../runtime/value.ts";
import { childrenOf, type Expr, type FieldInit, type Item, qualifiedNameOf } from "./ast.ts";
import { FatalIssue } from "./issues.ts";
import { type Token, tokenize } from "./lexer.ts";
import { expandMacro } from "./macros.ts";

const constants: ReadonlyMap<string, boolean | null> = new Map([
  ["true", true],
  ["false", false],
  ["null", null],
]);

/** Words that cannot name a variable. Apart from the constants and `in`, they can name a field. */
export const reservedWords: ReadonlySet<string> = new Set(
  "true false null in as break const continue else for function if import let loop package namespace return var void while".split(
    " ",
  ),
);

/** Left-associative operators, from the lowest precedence to the highest. */
const binaryOperators = [
  ["<", "<=", ">", ">=", "==", "!=", "in"],
  ["+", "-"],
  ["*", "/", "%"],
];

const operandStart =
  "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}";

/** Throws `FatalIssue`. `allowsBind` enables the macro `cel.bind`, which Kubernetes does not have. */
export function parse(source: string, { allowsBind }: { readonly allowsBind: boolean }): Expr {
  const root = new Parser(source, allowsBind).whole();
  let level = [root];
  for (let depth = 0; level[0] !== undefined; depth++) {
    if (depth > treeDepthMax) throw new FatalIssue(level[0].at, "max recursion depth exceeded");
    level = level.flatMap((expr): readonly Expr[] => childrenOf(expr));
  }
  return root;
}

function operator(name: string, at: number, ...args: readonly Expr[]): Expr {
  return { kind: "call", name, isMember: false, args, at };
}

class Parser {
  readonly #tokens: readonly Token[];
  readonly #end: Token;
  readonly #allowsBind: boolean;
  #index = 0;
  #nesting = 0;

  constructor(source: string, allowsBind: boolean) {
    this.#tokens = tokenize(source);
    this.#end = { kind: "end", text: "<EOF>", at: source.length };
    this.#allowsBind = allowsBind;
  }

  whole(): Expr {
    const expr = this.#expression();
    if (this.#peek().kind !== "end") throw this.#mismatch("<EOF>");
    return expr;
  }

  #expression(): Expr {
    if (++this.#nesting > nestingMax)
      throw new FatalIssue(this.#peek().at, `Syntax error: expression recursion limit exceeded: ${nestingMax}`);
    let expr = this.#logical("||");
    const { at } = this.#peek();
    if (this.#accept("?")) {
      const whenTrue = this.#logical("||");
      this.#expect(":");
      expr = operator("_?_:_", at, expr, whenTrue, this.#expression());
    }
    this.#nesting--;
    return expr;
  }

  /** A chain becomes a balanced tree, so that its length does not count as depth. */
  #logical(symbol: "||" | "&&"): Expr {
    const terms: { readonly at: number; readonly expr: Expr }[] = [];
    let { at } = this.#peek();
    do {
      terms.push({ at, expr: symbol === "||" ? this.#logical("&&") : this.#binary(0) });
      at = this.#peek().at;
    } while (this.#accept(symbol));
    const balance = (from: number, to: number): Expr => {
      const middle = Math.ceil((from + to) / 2);
      const term = terms[to - from === 1 ? from : middle] as (typeof terms)[number];
      return to - from === 1 ? term.expr : operator(`_${symbol}_`, term.at, balance(from, middle), balance(middle, to));
    };
    return balance(0, terms.length);
  }

  #binary(level: number): Expr {
    const symbols = binaryOperators[level];
    if (symbols === undefined) return this.#unary();
    let expr = this.#binary(level + 1);
    while (symbols.includes(this.#peek().text)) {
      const { text, at } = this.#next();
      expr = operator(text === "in" ? "@in" : `_${text}_`, at, expr, this.#binary(level + 1));
    }
    return expr;
  }

  #unary(): Expr {
    const { text, at } = this.#peek();
    if ((text !== "!" && text !== "-") || this.#isAtNegativeNumber()) return this.#member();
    let count = 0;
    while (this.#accept(text)) count++;
    const operand = this.#member();
    return count % 2 === 0 ? operand : operator(`${text}_`, at, operand);
  }

  #isAtNegativeNumber(): boolean {
    return this.#peek().text === "-" && ["int", "double"].includes(this.#peek(1).kind);
  }

  #member(): Expr {
    let expr = this.#primary();
    for (let length = 0; length < nestingMax; length++) {
      const { at } = this.#peek();
      if (this.#accept(".")) expr = this.#selection(expr, at);
      else if (this.#accept("[")) {
        expr = operator(this.#accept("?") ? "_[?_]" : "_[_]", at, expr, this.#expression());
        this.#expect("]");
      } else {
        const typeName = this.#peek().text === "{" ? qualifiedNameOf(expr) : undefined;
        if (typeName === undefined) return expr;
        this.#next();
        expr = { kind: "struct", name: typeName, fields: this.#sequence("}", () => this.#fieldInit()), at };
      }
    }
    throw new FatalIssue(expr.at, "max recursion depth exceeded");
  }

  #selection(operand: Expr, at: number): Expr {
    const isOptional = this.#accept("?");
    const name = this.#peek();
    const field = this.#fieldName();
    if (isOptional) return operator("_?._", at, operand, { kind: "literal", value: field, at: name.at });
    if (name.kind === "word" && this.#peek().text === "(") return this.#call(field, operand);
    return { kind: "select", operand, field, isTest: false, at };
  }

  #call(name: string, receiver: Expr | undefined): Expr {
    const { at } = this.#next();
    const args = receiver === undefined ? [] : [receiver];
    if (!this.#accept(")")) {
      do args.push(this.#expression());
      while (this.#accept(","));
      this.#expect(")");
    }
    const call = { kind: "call", name, isMember: receiver !== undefined, args, at } as const;
    return expandMacro(call, this.#allowsBind) ?? call;
  }

  #primary(): Expr {
    const token = this.#peek();
    const { at } = token;
    if (this.#isAtNegativeNumber()) {
      this.#next();
      return numberLiteral(this.#next(), "-", at);
    }
    if (token.kind === "int" || token.kind === "uint" || token.kind === "double")
      return numberLiteral(this.#next(), "", at);
    const value = token.kind === "string" ? token.value : constants.get(token.text);
    if (value !== undefined) {
      this.#next();
      return { kind: "literal", value, at };
    }
    if (this.#accept("[")) return { kind: "list", items: this.#sequence("]", () => this.#item()), at };
    if (this.#accept("{")) return { kind: "map", entries: this.#sequence("}", () => this.#entry()), at };
    if (!this.#accept("(")) return this.#identifier();
    const inner = this.#expression();
    this.#expect(")");
    return inner;
  }

  /** A leading dot is kept: such a name is never a comprehension variable. */
  #identifier(): Expr {
    const prefix = this.#accept(".") ? "." : "";
    const { kind, text, at } = this.#peek();
    if (kind !== "word" || text === "in") throw this.#mismatch(operandStart);
    if (reservedWords.has(text)) throw new FatalIssue(at, `reserved identifier: ${text}`);
    this.#next();
    return this.#peek().text === "("
      ? this.#call(prefix + text, undefined)
      : { kind: "ident", name: prefix + text, at };
  }

  #fieldName(): string {
    const { kind, text } = this.#peek();
    if (kind !== "quoted" && (kind !== "word" || text === "in" || constants.has(text)))
      throw this.#mismatch("IDENTIFIER");
    this.#next();
    return kind === "quoted" ? text.slice(1, -1) : text;
  }

  #item(): Item {
    const isOptional = this.#accept("?");
    return { isOptional, value: this.#expression() };
  }

  #entry(): Item & { readonly key: Expr } {
    const { isOptional, value: key } = this.#item();
    this.#expect(":");
    return { isOptional, key, value: this.#expression() };
  }

  #fieldInit(): FieldInit {
    const isOptional = this.#accept("?");
    const name = this.#fieldName();
    const { at } = this.#peek();
    this.#expect(":");
    return { isOptional, name, value: this.#expression(), at };
  }

  /** Elements up to `closing`, separated by commas; one may follow the last. */
  #sequence<Element>(closing: string, element: () => Element): Element[] {
    const elements: Element[] = [];
    if (!this.#accept(","))
      while (this.#peek().text !== closing) {
        elements.push(element());
        if (!this.#accept(",")) break;
      }
    this.#expect(closing);
    return elements;
  }

  #peek(ahead = 0): Token {
    return this.#tokens[this.#index + ahead] ?? this.#end;
  }

  #next(): Token {
    return this.#tokens[this.#index++] ?? this.#end;
  }

  #accept(symbol: string): boolean {
    if (this.#peek().text !== symbol) return false;
    this.#index++;
    return true;
  }

  #expect(symbol: string): void {
    if (!this.#accept(symbol)) throw this.#mismatch(`'${symbol}'`);
  }

  #mismatch(expected: string): FatalIssue {
    const { text, at } = this.#peek();
    return new FatalIssue(at, `Syntax error: mismatched input '${text}' expecting ${expected}`);
  }
}

function numberLiteral({ kind, text }: Token, sign: "" | "-", at: number): Expr {
  if (kind === "double") {
    const value = Number(sign + text);
    if (Number.isFinite(value)) return { kind: "literal", value, at };
  } else if (kind === "uint") {
    const value = BigInt(text.slice(0, -1));
    if (isUint64(value)) return { kind: "literal", value: new Uint(value), at };
  } else {
    const value = sign === "-" ? -BigInt(text) : BigInt(text);
    if (isInt64(value)) return { kind: "literal", value, at };
  }
  throw new FatalIssue(at, `invalid ${kind} literal`);
}
