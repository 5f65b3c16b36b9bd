// `matches`, `find` and `findAll`. They use RE2, which runs in linear time, so that a pattern cannot stall the server.
import { RE2JS, RE2JSException } from "re2js";
import { matchCost, upTo } from "../cost/size.ts";
import { patternsKeptMax } from "../limits.ts";
import { fail } from "../runtime/failure.ts";
import { type Costs, global, member, type Overload } from "./overload.ts";

const matching = {
  cost: (text: string, pattern: string) => matchCost(text.length, pattern.length),
  estimate: (text, pattern) => ({ cost: matchCost(text.size.max, pattern.size.max) }),
} satisfies Costs;

const finding: Costs = {
  ...matching,
  estimate: (text, pattern) => ({ ...matching.estimate(text, pattern), size: upTo(text.size.max) }),
};

export function regex(): readonly Overload[] {
  const matches = (text: string, pattern: string): boolean => patternOf(pattern).matcher(text).find();
  return [
    // Kubernetes up to 1.36 estimates this form at one, and published CRDs apply it to strings of unknown length, such
    // as a URL's path. An estimate would reject them. The meter still bounds the match itself.
    global("matches(string, string): bool", matches, { cost: matching.cost }),
    member("matches(string, string): bool", matches, matching),
    member(
      "find(string, string): string",
      (text: string, pattern: string) => findAll(text, pattern, 1n)[0] ?? "",
      finding,
    ),
    member(
      "findAll(string, string): list<string>",
      (text: string, pattern: string) => findAll(text, pattern, -1n),
      finding,
    ),
    member("findAll(string, string, int): list<string>", findAll, finding),
  ];
}

export function isPattern(text: string): boolean {
  return typeof compile(text) !== "string";
}

/** A negative `limit` is none. As in Go, an empty match right after another match does not count. */
function findAll(text: string, pattern: string, limit: bigint): readonly string[] {
  const matcher = patternOf(pattern).matcher(text);
  const found: string[] = [];
  for (let end = -1; (limit < 0n || found.length < limit) && matcher.find(); end = matcher.end())
    if (matcher.end() !== end) found.push(matcher.group() ?? "");
  return found;
}

function patternOf(text: string): RE2JS {
  const pattern = compile(text);
  return typeof pattern === "string" ? fail(pattern) : pattern;
}

const compiled = new Map<string, RE2JS | string>();

/** The pattern, or what is wrong with it. */
function compile(text: string): RE2JS | string {
  let pattern = compiled.get(text);
  if (pattern !== undefined) return pattern;
  try {
    pattern = RE2JS.compile(text);
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error;
    pattern = error.message;
  }
  if (compiled.size >= patternsKeptMax) compiled.clear();
  compiled.set(text, pattern);
  return pattern;
}
