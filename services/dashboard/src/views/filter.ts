// The filter of a list: label selectors as kubectl takes them, and words. Pure.
import { parseSelector, selectorMatches } from "@keelson/api";
import type { Row } from "../cluster/table.ts";
import { invalidInput } from "../cluster/unavailable.ts";

type Test = (row: Row) => boolean;

/** A term ends at a space, except around `in (…)` and `notin (…)`. */
const termPattern = /(?:\s+(?:in|notin)\s*\([^)]*\)?|\S)+/g;

/**
 * A row must match every term. One with an operator is a label selector. Any other is a word that must occur in the
 * row's cells, namespace or labels, in any letter case. A `-` before a term negates it. Throws for a malformed selector.
 */
export function parseFilter(filter: string): Test {
  const terms = filter.replaceAll(/\s*(,|!=|==?)\s*/g, "$1").match(termPattern) ?? [];
  const tests = terms.filter((term) => term !== "-").map(testOf);
  return (row) => tests.every((test) => test(row));
}

function testOf(term: string): Test {
  const isNegated = term.startsWith("-");
  const text = isNegated ? term.slice(1) : term;
  const test = /=|\s|(?:^|,)!|\w[<>]\d/.test(text) ? selectorTest(text) : wordTest(text.toLowerCase());
  return isNegated ? (row) => !test(row) : test;
}

function selectorTest(text: string): Test {
  const parsed = parseSelector(text);
  if (!parsed.ok) throw invalidInput(`${text} is not a label selector: ${parsed.message}`);
  return ({ labels }) => selectorMatches(parsed.selector, labels);
}

function wordTest(word: string): Test {
  return ({ namespace, cells, labels }) =>
    [namespace, ...cells, ...Object.entries(labels).flat()].join(" ").toLowerCase().includes(word);
}
