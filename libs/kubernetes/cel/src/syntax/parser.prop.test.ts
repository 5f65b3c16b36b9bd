// Proves on random input that compiling and evaluating never throws, and that literals and precedence are read correctly.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { Cel } from "../mod.ts";

const settings = { seed: 29, numRuns: 400 };
const cel = new Cel({ x: { kind: "dyn" } });

function evaluate(expression: string, isNew = false): unknown {
  const compiled = cel.compile(expression, { isNew });
  if (!compiled.ok) return compiled;
  expect(compiled.program.estimateCost({ kind: "dyn" })).toBeGreaterThanOrEqual(0);
  const result = compiled.program.run({ x: { a: [1, "b", null], b: 1.5 } }, { costMax: 10_000 });
  return result.ok ? result.value : result;
}

const atoms = [
  "x",
  "x.a",
  "x.b",
  "1",
  "-1",
  "2u",
  "0.5",
  "'a'",
  "''",
  "b'a'",
  "null",
  "true",
  "[]",
  "{}",
  "optional.none()",
];
const names = (
  "size string int uint double bytes timestamp duration type ip cidr url quantity semver sum min sort distinct flatten " +
  "slice join split replace substring charAt indexOf format find matches orValue value first getHours includes"
).split(" ");

const { term } = fc.letrec<{ term: string }>((tie) => {
  const of = (write: (a: string, b: string, name: string) => string): fc.Arbitrary<string> =>
    fc
      .tuple(tie("term"), tie("term"), fc.constantFrom(...names))
      .map(([a, b, name]) => write(`dyn(${a})`, `dyn(${b})`, name));
  return {
    term: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(...atoms),
      ...["+", "-", "/", "%", "<", "==", "in", "&&"].map((operator) => of((a, b) => `${a} ${operator} ${b}`)),
      ...["map", "all", "filter", "sortBy", "optMap"].map((macro) => of((a, b) => `${a}.${macro}(x, ${b})`)),
      of((a, b) => `[${a}, ?${b}]`),
      of((a, b) => `{${a}: ${b}}`),
      of((a, b) => `${a}[${b}]`),
      of((a, _, name) => `${name}(${a})`),
      of((a, _, name) => `${a}.${name}()`),
      of((a, b, name) => `${a}.${name}(${b})`),
    ),
  };
});

it("no text makes compilation or evaluation throw", async () => {
  const tokens = fc.array(fc.constantFrom(...atoms, ...Array.from("()[]{}.,?:!-'\"\\`"), "has", "in", ".all("));
  const texts = fc.oneof(
    term,
    term,
    fc.string({ unit: "binary" }),
    tokens.map((parts) => parts.join("")),
  );
  await fc.assert(
    fc.property(texts, fc.boolean(), (text, isNew) => {
      expect(evaluate(text, isNew)).not.toBeUndefined();
    }),
    settings,
  );
});

it("a quoted string is read as it was", async () => {
  await fc.assert(
    fc.property(fc.string({ unit: "binary" }), (text) => {
      expect(evaluate(JSON.stringify(text))).toBe(text);
    }),
    settings,
  );
});

it("multiplication binds tighter than subtraction, which groups from the left", async () => {
  const number = fc.bigInt({ min: -1_000n, max: 1_000n });
  await fc.assert(
    fc.property(number, number, number, number, (a, b, c, d) => {
      expect(evaluate(`${a} - ${b} * ${c} - ${d}`)).toBe(a - b * c - d);
    }),
    settings,
  );
});
