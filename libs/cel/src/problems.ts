// Mistakes in expressions in the words of cel-go, with the place where they are:
//   compilation failed: ERROR: <input>:1:6: undeclared reference to 'foo' (in container '')
//    | self.foo
//    | .....^
import type { ASTNode, ParseError, TypeError as CelTypeError } from "@marcbachmann/cel-js";
import type { CelType } from "./cel-type.ts";

type CompileError = ParseError | CelTypeError | undefined;

export function compileProblem(expression: string, compileError: CompileError): string {
  const start = Math.min(positionOf(expression, compileError), expression.length);
  const before = expression.slice(0, start).split("\n");
  const column = (before.at(-1) ?? "").length;
  const line = expression.split("\n")[before.length - 1] ?? "";
  const what = celGoMessage(compileError);
  return `compilation failed: ERROR: <input>:${before.length}:${column + 1}: ${what}\n | ${line}\n | ${".".repeat(column)}^`;
}

/** cel-go points at the operator, dot or parenthesis, not at the start of the whole subexpression. */
function positionOf(expression: string, compileError: CompileError): number {
  const { op, args, pos } = (compileError?.node ?? {}) as Partial<ASTNode>;
  const parts = Array.isArray(args) ? (args as readonly unknown[]) : [];
  const [left, right] = parts as readonly ({ readonly end?: number } | undefined)[];
  const sign = op === "rcall" || op === "call" ? "(" : op;
  const from = op === "rcall" ? right?.end : op === "call" ? pos : left?.end;
  const at = sign === undefined || from === undefined ? -1 : expression.indexOf(sign, from);
  return at >= 0 ? at : (pos ?? compileError?.range?.start ?? 0);
}

const operators: Readonly<Record<string, string>> = {
  "==": "_==_",
  "!=": "_!=_",
  in: "@in",
  "+": "_+_",
  "-": "_-_",
  "*": "_*_",
  "/": "_/_",
  "%": "_%_",
  "<": "_<_",
  "<=": "_<=_",
  ">": "_>_",
  ">=": "_>=_",
};

function celGoMessage(compileError: CompileError): string {
  const summary = compileError?.summary ?? "the expression cannot be read";
  switch (compileError?.code) {
    case "unknown_variable":
      return `undeclared reference to '${summary.replace("Unknown variable: ", "")}' (in container '')`;
    case "no_such_key":
      return `undefined field '${summary.replace("No such key: ", "")}'`;
    case "no_such_overload": {
      const [, left, operator = "", right] = /^no such overload: (.+) (\S+) (.+)$/.exec(summary) ?? [];
      const name = operators[operator];
      return name === undefined ? summary : `found no matching overload for '${name}' applied to '(${left}, ${right})'`;
    }
    case "no_matching_overload": {
      const [, receiver, name, given] =
        /^found no matching overload for '(?:(.+)\.)?(\w+)\((.*)\)'$/.exec(summary) ?? [];
      if (name === undefined) return summary;
      return `found no matching overload for '${name}' applied to '${receiver === undefined ? "" : `${receiver}.`}(${given})'`;
    }
    case "invalid_logical_operand":
    case "invalid_condition_type":
      return summary.charAt(0).toLowerCase() + summary.slice(1);
    default:
      return compileError?.name === "ParseError"
        ? `Syntax error: ${summary.charAt(0).toLowerCase()}${summary.slice(1)}`
        : summary;
  }
}

/** Undefined when `type` is one of those wanted or cannot be known. */
export function typeProblem(type: string, wanted: readonly CelType["kind"][] | undefined): string | undefined {
  if (wanted === undefined || type === "dyn" || type.startsWith("dyn<")) return undefined;
  const kind = type.replace(/<.*$/, "");
  if (wanted.some((one) => one === kind)) return undefined;
  const [only] = wanted;
  return wanted.length === 1 ? `must evaluate to ${only}` : `must evaluate to one of [${wanted.join(" ")}]`;
}
