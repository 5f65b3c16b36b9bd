// Struct literals: `Object{spec: Object.spec{replicas: 1}}` and `JSONPatch{op: "add"}`. The parser knows only maps, so
// the type name is replaced by spaces, which preserves positions, and the field names become keys.
import type { ASTNode, Environment } from "@marcbachmann/cel-js";
import { nodesBelow } from "./meter.ts";

/** The expression with struct literals turned into maps, and their start offsets. */
export function withoutStructs(
  expression: string,
  types: readonly string[],
): { readonly expression: string; readonly structs: ReadonlySet<number> } {
  const structs = new Set<number>();
  if (types.length === 0) return { expression, structs };
  const typeName = new RegExp(`^(?:${types.join("|")})(?:\\.[A-Za-z_][A-Za-z0-9_]*)*(?=\\s*\\{)`);
  let out = "";
  let at = 0;
  while (at < expression.length) {
    const rest = expression.slice(at);
    // Strings and comments are skipped; a name is matched as a whole.
    const [skipped = ""] =
      /^(?:[rRbB]{0,2}(?:"""[\s\S]*?"""|'''[\s\S]*?'''|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')|\/\/[^\n]*)/.exec(rest) ??
      [];
    const [name = ""] = skipped === "" ? (typeName.exec(rest) ?? []) : [];
    if (name !== "") {
      out += " ".repeat(name.length);
      at += name.length;
      structs.add(expression.indexOf("{", at));
      continue;
    }
    const [word = ""] = skipped === "" ? (/^[A-Za-z_][A-Za-z0-9_.]*/.exec(rest) ?? []) : [];
    const taken = skipped || word || rest.charAt(0);
    out += taken;
    at += taken.length;
  }
  return { expression: out, structs };
}

/** Turns the field names of struct literals into map keys; runs before type checking. */
export function nameFields(root: ASTNode, structs: ReadonlySet<number>, environment: Environment): void {
  if (structs.size === 0) return;
  for (const { op, args, start } of nodesBelow(root)) {
    if (op !== "map" || !structs.has(start)) continue;
    for (const entry of args as unknown as ASTNode[][])
      if (entry[0]?.op === "id") entry[0] = environment.parse(JSON.stringify(entry[0].args)).ast;
  }
}
