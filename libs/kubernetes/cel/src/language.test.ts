// Proves the language and the libraries on constant expressions. Results and messages are those of Kubernetes 1.37.
import { expect, it } from "vitest";
import { Cel } from "./mod.ts";

function evaluate(expression: string): unknown {
  const compiled = new Cel({}).compile(expression, { isNew: true });
  if (!compiled.ok) return compiled.problem.replace("compilation failed: ERROR: <input>:", "").split("\n")[0];
  const result = compiled.program.run({});
  return result.ok ? result.value : result.problem;
}

it.each([
  "-9223372036854775808 < 0x10 && 18446744073709551615u > 1u && .5e1 == 5.0",
  "'\\x41\\101\\u0041\\U00000041' == 'AAAA' && size(r'\\n') == 2 && '''a'b''' == \"a'b\"",
  "b'\\xc3\\xa4' == bytes('ä') && size('ä😀') == 2 && '\\uffff' < '😀'",
  "1 + 2 * 3 - -4 % 3 == 8 && -7 / 2 == -3 && !!true",
  "dyn(1) == 1u && dyn(1.0) == 1 && 1 < 1.5 && 2u > -1 && dyn('1') != 1",
  "0.0 / 0.0 != 0.0 / 0.0 && string(1e6) == '1e+06' && string(0.5) == '0.5' && int(-2.9) == -2",
  "(1 / 0 > 0 || true) && !(1 / 0 > 0 && false) && [0, 1].exists(n, 1 / n == 1)",
  "{1: 'a'}.all(k, k + 1 == 2) && {1u: 'a'}[dyn(1)] == 'a' && dyn(2.0) in {2: 'b'}",
  "has([{'a': 1}][0].a) && !has({'a': 1}.b) && {'if': 1}.if == 1 && {'a-b': 1}.`a-b` == 1",
  "[1, 2].all(x, [3].all(x, x == 3)) && [1, 2, 3].map(x, x > 1, x * 2) == [4, 6]",
  "type(1) == int && type(type(1)) == type && type([1]) == list && type(null) == null_type",
  "[?optional.none(), ?optional.of(1)] == [1] && {?'a': {'b': 1}.?c} == {} && [1][?3].orValue(0) == 0",
  "!optional.ofNonZeroValue('').hasValue() && {'a': {'b': 1}}.?a.b == optional.of(1) && [1, 2].last().value() == 2",
  "string(duration('1h30m')) == '5400s' && int(timestamp('2009-02-13T23:31:30Z')) == 1234567890",
  "string(timestamp('2020-02-28T23:00:00.000000001Z') + duration('2h')) == '2020-02-29T01:00:00.000000001Z'",
  "timestamp('2021-01-01T00:30:00Z').getFullYear('America/New_York') == 2020 && timestamp(0).getMinutes('-02:30') == 30",
  "'Ä'.lowerAscii() == 'Ä' && 'a😀b'.indexOf('b') == 2 && 'a😀b'.substring(1, 2) == '😀' && 'a b c'.split(' ', 2) == ['a', 'b c']",
  "'%s %.2f %b'.format([{'k': [1.5]}, 1234.5, 5]) == '{\"k\":[1.500000]} 1,234.50 101' && strings.quote('a\\n') == '\"a\\\\n\"'",
  "['bb', 'a'].sortBy(s, size(s)) == ['a', 'bb'] && [[1], [2, 1]].flatten().distinct() == [1, 2] && lists.range(3).reverse().slice(0, 1) == [2]",
  "['a', 'b'].transformMapEntry(i, v, {v: i}) == {'a': 0, 'b': 1} && [duration('1s'), duration('2s')].sum() == duration('3s')",
  "sign(quantity('-1Ki')) == -1 && !quantity('99999999999999999999G').isInteger() && quantity('0.5').asApproximateFloat() == 0.5",
  "!isIP('::ffff:1.2.3.4') && isIP('64:ff9b::1.2.3.4') && !isIP('01.2.3.4') && type(ip('::1')) == net.IP",
  "url('https://u:p@h/a b?x=%41#f').getEscapedPath() == '/a%20b' && url('/?x=%41&y').getQuery() == {'x': ['A'], 'y': ['']} && isURL('mailto:a@b')",
  "google.protobuf.Int32Value{value: 1} == 1 && google.protobuf.Value{} == null",
])("%s", (expression) => {
  expect(evaluate(expression)).toBe(true);
});

it.each([
  ["9223372036854775807 + 1", "integer overflow"],
  ["0u - 1u", "unsigned integer overflow"],
  ["5 % 0", "modulus by zero"],
  ["[1][1]", "index out of bounds: 1"],
  ["{'a': 1}.b", "no such key: b"],
  ["dyn(1) + 1.0 > 0.0", "no such overload"],
  ["optional.none().value()", "optional.none() dereference"],
  ["timestamp('9999-12-31T23:59:59Z') + duration('1s')", "timestamp overflow"],
  ["'abc'.substring(2, 1)", "invalid substring range. start: 2, end: 1"],
  ["[1, 1].transformMapEntry(i, v, {v: i})", "insert failed: key 1 already exists"],
  ["dyn([]).min()", "min called on empty list"],
])("%s fails", (expression, problem) => {
  expect(evaluate(expression)).toBe(problem);
});

it.each([
  ["has(a)", "1:5: invalid argument to has() macro"],
  ["[1].all(1, true)", "1:9: argument must be a simple name"],
  ["9223372036854775808", "1:1: invalid int literal"],
  ["1 + 1u", "1:3: found no matching overload for '_+_' applied to '(int, uint)'"],
  ["true ? 1 : 'a'", "1:6: found no matching overload for '_?_:_' applied to '(bool, int, string)'"],
  ["1 && true", "1:1: expected type 'bool' but found 'int'"],
  ["'a'.b", "1:4: type 'string' does not support field selection"],
  [
    "1.all(x, true)",
    "1:1: expression of type 'int' cannot be range of a comprehension (must be list, map, or dynamic)",
  ],
  ["[1].map(x, y)", "1:12: undeclared reference to 'y' (in container '')"],
  ["size(1)", "1:5: found no matching overload for 'size' applied to '(int)'"],
  ["duration('1d')", "1:10: invalid duration argument"],
  [
    "'%d'.format([1.5])",
    "1:14: error during formatting: decimal clause can only be used on integers, was given double",
  ],
  ["var", "1:1: reserved identifier: var"],
])("%s does not compile", (expression, problem) => {
  expect(evaluate(expression)).toBe(problem);
});
