// Regular expressions in linear time: `matches`, `find` and `findAll` use RE2, so that a user's expression cannot stall
// the server.
import type { ASTNode, Environment } from "@marcbachmann/cel-js";
import { RE2JS } from "re2js";
import { patternsKeptMax } from "../limits.ts";
import { nodesBelow } from "../meter.ts";
import { fail } from "./fail.ts";

const compiled = new Map<string, RE2JS>();

function patternOf(text: string): RE2JS {
  const known = compiled.get(text);
  if (known !== undefined) return known;
  let pattern: RE2JS;
  try {
    pattern = RE2JS.compile(text);
  } catch {
    return fail(`error parsing regexp: ${JSON.stringify(text)}`);
  }
  if (compiled.size >= patternsKeptMax) compiled.clear();
  compiled.set(text, pattern);
  return pattern;
}

/** The name under which the RE2 version of the built-in function is registered. */
const linear = "matches_linear";

export function addRegex(environment: Environment): void {
  const matches = (text: string, pattern: string): boolean => patternOf(pattern).matcher(text).find();
  environment
    .registerFunction(`string.${linear}(string): bool`, matches)
    .registerFunction(`${linear}(string, string): bool`, matches)
    .registerFunction(
      "string.find(string): string",
      (text: string, pattern: string) => findAll(text, pattern, 1)[0] ?? "",
    )
    .registerFunction("string.findAll(string): list<string>", (text: string, pattern: string) =>
      findAll(text, pattern, -1),
    )
    .registerFunction("string.findAll(string, int): list<string>", (text: string, pattern: string, most: bigint) =>
      findAll(text, pattern, Number(most)),
    );
}

function findAll(text: string, pattern: string, most: number): string[] {
  const matcher = patternOf(pattern).matcher(text);
  const found: string[] = [];
  while ((most < 0 || found.length < most) && matcher.find()) found.push(matcher.group() ?? "");
  return found;
}

/** Redirects calls of the library's backtracking `matches` to the RE2 version. */
export function useLinearPatterns(root: ASTNode): void {
  for (const { op, args } of nodesBelow(root)) {
    const call = args as unknown[];
    if ((op === "rcall" || op === "call") && call[0] === "matches") call[0] = linear;
  }
}
