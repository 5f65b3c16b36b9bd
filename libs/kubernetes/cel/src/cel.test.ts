// Proves which expressions are accepted, how errors are reported, and that the cost limit stops long evaluations.
import { expect, it } from "vitest";
import { Cel, CelAuthorizer, type CelType, typeOfSchema } from "./mod.ts";

const self: CelType = typeOfSchema(
  {
    type: "object",
    properties: {
      replicas: { type: "integer" },
      ratio: { type: "number" },
      name: { type: "string" },
      "x-y": { type: "string" },
      items: { type: "array", items: { type: "object", properties: { port: { type: "integer" } } } },
      labels: { type: "object", additionalProperties: { type: "string" } },
      at: { type: "string", format: "date-time" },
      any: { "x-kubernetes-int-or-string": true },
    },
  },
  "Self",
  true,
);

const object = {
  metadata: { name: "n", namespace: "hidden" },
  replicas: 3,
  ratio: 1,
  name: "web",
  "x-y": "z",
  items: [{ port: 80 }, { port: 443 }],
  labels: { a: "b", constructor: "c" },
  at: "2026-01-02T03:04:05Z",
  any: "50%",
};

const cel = new Cel({ self, oldSelf: self, authorizer: { kind: "authorizer" } });

function run(expression: string): unknown {
  const compiled = cel.compile(expression);
  if (!compiled.ok) return compiled.problem;
  const authorizer = new CelAuthorizer(({ verb, resource }) => ({
    allowed: `${verb} ${resource}` === "get pods",
    reason: "",
  }));
  const result = compiled.program.run({ self: object, oldSelf: object, authorizer });
  return result.ok ? result.value : result.problem;
}

it.each([
  "self.replicas == 3 && self.ratio == 1.0 && self.replicas < 3.5",
  "self == oldSelf && self.items == oldSelf.items",
  "self.x__dash__y == 'z' && self.metadata.name == 'n'",
  "has(self.name) && !has(self.metadata.generateName)",
  "self.items.all(i, i.port > 0) && self.items.exists_one(i, i.port == 443)",
  "self.items.map(i, i.port).sum() == 523 && self.items.map(i, i.port).max() == 443",
  "self.items.filter(i, i.port < 100).size() == 1",
  "[1, 2, 2].isSorted() && [1, 2, 2].indexOf(2) == 1 && [1, 2, 2].lastIndexOf(2) == 2",
  "self.labels.all(k, k.size() > 0) && 'a' in self.labels && self.labels['constructor'] == 'c'",
  "self.at < timestamp('2027-01-01T00:00:00Z') && self.at.getFullYear() == 2026",
  "type(self.any) == string && self.any == '50%'",
  "self.name.matches('^w.b$') && !self.name.matches('^b') && matches(self.name, 'e')",
  "'a1b22'.findAll('[0-9]+') == ['1', '22'] && 'a1b22'.findAll('[0-9]+', 1) == ['1'] && 'a1'.find('[0-9]') == '1'",
  "'%s has %d, %.1f and %x'.format(['x', 2, 1.25, 255]) == 'x has 2, 1.2 and ff'",
  "'a-b-c'.split('-').join('+') == 'a+b+c' && 'a-b-c'.replace('-', '', 1) == 'ab-c' && 'ab'.replace('', '-') == '-a-b-' && 'abc'.charAt(1) == 'b'",
  "quantity('1.5Gi').isGreaterThan(quantity('1Gi')) && quantity('1') == quantity('1000m') && !isQuantity('x')",
  "quantity('50k').add(20).asInteger() == 50020 && quantity('50k').sub(quantity('1k')).compareTo(quantity('49k')) == 0",
  "ip('10.1.2.3').family() == 4 && isIP('::1') && !isIP('1.2.3') && ip('::1').isLoopback() && ip.isCanonical('::1')",
  "string(ip('2001:db8:0:0:0:0:0:1')) == '2001:db8::1' && !ip('224.0.0.1').isGlobalUnicast()",
  "cidr('10.0.0.0/8').containsIP('10.1.1.1') && !cidr('10.0.0.0/8').containsCIDR('0.0.0.0/0')",
  "string(cidr('10.1.2.3/8').masked()) == '10.0.0.0/8' && cidr('::/0').prefixLength() == 0 && !isCIDR('10.0.0.0/33')",
  "url('https://example.com:80/a?b=c&b=d').getHost() == 'example.com:80' && url('https://[::1]/').getHostname() == '::1'",
  "url('https://example.com:80/a?b=c&b=d').getQuery()['b'] == ['c', 'd'] && isURL('/path') && !isURL('../path')",
  "semver('1.10.0').isGreaterThan(semver('1.9.0')) && semver('1.0.0-rc.1').isLessThan(semver('1.0.0')) && !isSemver('v1')",
  "isSemver('v1.2', true) && semver('1.2.3').minor() == 2",
  "sets.contains([1, 2], [1]) && sets.equivalent([1, 2, 2], [2, 1]) && !sets.intersects(['a'], ['b'])",
  "!format.dns1123Label().validate('a-b').hasValue() && format.named('dns1123Label').value().validate('A').value().size() == 1",
  "!format.named('none').hasValue()",
  "self.?name.orValue('') == 'web' && self.labels[?'none'].orValue('x') == 'x'",
  "self.?name.optMap(n, n + '!').orValue('') == 'web!' && optional.of(1).optFlatMap(n, optional.none()).hasValue() == false",
  "cel.bind(n, self.replicas * 2, n * n) == 36",
  "self.items.all(i, item, item.port > i) && !self.items.exists(i, item, i > 1) && [3, 0].existsOne(i, n, i == n + 1)",
  "{'a': 1, 'b': 2}.transformList(k, v, v > 1, k + string(v)) == ['b2'] && [1, 2].transformList(i, v, i + v) == [1, 3]",
  "{'a': 1, 'b': 2}.transformMap(k, v, v * 2) == {'a': 2, 'b': 4} && self.labels.exists(k, v, k == 'a' && v == 'b')",
  "authorizer.group('').resource('pods').namespace('x').check('get').allowed()",
  "!authorizer.group('').resource('pods').check('delete').allowed() && !authorizer.path('/x').check('get').allowed()",
  "duration('1h30m').getMinutes() == 90 && duration('2s') > duration('1s')",
  "(self.replicas > 100 || true) && (dyn(1) == dyn(1.0))",
])("%s", (expression) => {
  expect(run(expression)).toBe(true);
});

it.each([
  ["self.nam", "compilation failed: ERROR: <input>:1:5: undefined field 'nam'\n | self.nam\n | ....^"],
  ["a == 1", "compilation failed: ERROR: <input>:1:1: undeclared reference to 'a' (in container '')\n | a == 1\n | ^"],
  [
    "self.name + 1",
    "compilation failed: ERROR: <input>:1:11: found no matching overload for '_+_' applied to '(string, int)'\n | self.name + 1\n | ..........^",
  ],
  [
    "size(self.name",
    "compilation failed: ERROR: <input>:1:15: Syntax error: mismatched input '<EOF>' expecting ')'\n | size(self.name\n | ..............^",
  ],
  ["self.labels['none']", "no such key: none"],
  ["1 / (self.replicas - 3)", "division by zero"],
])("%s is a mistake that is told as upstream tells it", (expression, text) => {
  expect(run(expression)).toBe(text);
});

it.each([
  ["[1, 'a'].size() == 2", "expected type 'int' but found 'string'"],
  ["cel.bind(n, 1, n == 1)", "undeclared reference to 'cel'"],
  ["'ab'.reverse() == 'ba'", "found no matching overload for 'reverse' applied to 'string.()'"],
  ["quantity('1').sign() == 1", "found no matching overload for 'sign'"],
  ["self.name != null", "found no matching overload for '_!=_' applied to '(string, null)'"],
  ["true || self.name.matches('(')", "invalid matches argument"],
  ["true || int('a') == 1", "program instantiation failed"],
  ["dyn(true)", "must evaluate to bool but got dyn"],
])("%s is evaluated if it is stored, and rejected if it is new", (expression, problem) => {
  expect(run(expression)).toBe(true);
  expect(cel.compile(expression, { isNew: true, returns: ["bool"] })).toEqual({
    ok: false,
    problem: expect.stringContaining(problem) as string,
  });
});

it.each([
  ["copies of a list", "self.items.all(i, size(self.items + self.items) > 0)"],
  ["comparisons of nested values", "self.items.all(i, [self.items] == [oldSelf.items])"],
  ["a list that doubles", `${"[[1]]"}${".map(l, l + l)".repeat(40)}.size() == 1`],
  ["a tree that doubles", `[1]${".map(t, dyn([t, t]))".repeat(40)}.all(t, t == t)`],
])("work that Kubernetes does not charge for is limited too: %s", (_what, expression) => {
  const many = { items: Array.from({ length: 2_000 }, (_, port) => ({ port })) };
  const compiled = cel.compile(expression);
  if (!compiled.ok) throw new Error(compiled.problem);
  expect(compiled.program.run({ self: many, oldSelf: many }, { costMax: 20_000 })).toMatchObject({
    isOverBudget: true,
  });
});

it("a type that doubles with each macro is rejected", () => {
  expect(run(`[1]${".map(t, {t: t})".repeat(40)}.size() == 1`)).toContain("too complex");
});

it("an expression has to return what is wanted", () => {
  expect(cel.compile("self.name", { returns: ["bool"] })).toEqual({ ok: false, problem: "must evaluate to bool" });
  expect(cel.compile("self.any", { returns: ["bool"] }).ok).toBe(true);
});

it("an expression that does too much is stopped", () => {
  const many = Array.from({ length: 500 }, (_, port) => ({ port }));
  const compiled = cel.compile(
    "self.items.all(a, self.items.all(b, self.items.all(c, a.port + b.port + c.port >= 0)))",
  );
  if (!compiled.ok) throw new Error(compiled.problem);
  expect(compiled.program.run({ self: { items: many } })).toMatchObject({
    ok: false,
    isOverBudget: true,
    problem: "operation cancelled: actual cost limit exceeded",
  });
  // The next run begins at zero.
  expect(compiled.program.run({ self: { items: many.slice(0, 2) } })).toMatchObject({ ok: true, value: true });
  const large = cel.compile("self.name.replace('a', self.name).size() > 0");
  if (!large.ok) throw new Error(large.problem);
  expect(large.program.run({ self: { name: "a".repeat(20_000) } })).toMatchObject({
    ok: false,
    problem: "the resulting string is too long",
  });
  const slow = cel.compile("self.name.matches('^(a+)+$')");
  if (!slow.ok) throw new Error(slow.problem);
  expect(slow.program.run({ self: { name: `${"a".repeat(50_000)}b` } })).toMatchObject({ value: false });
});

it("an expression that is too long or too deep is refused quickly", () => {
  expect(cel.compile("1 + ".repeat(100_000))).toMatchObject({
    ok: false,
    problem: expect.stringContaining("longer than") as string,
  });
  const deep = cel.compile(`${"(".repeat(5_000)}1${")".repeat(5_000)}`);
  expect(deep).toMatchObject({ ok: false, problem: expect.stringContaining("Syntax error") as string });
});

it("a variable that is a function is asked only when it is needed", () => {
  const compiled = cel.compile("true || self.name == ''");
  if (!compiled.ok) throw new Error(compiled.problem);
  const self = (): never => {
    throw new Error("nobody needs it");
  };
  expect(compiled.program.run({ self })).toMatchObject({ value: true });
});
