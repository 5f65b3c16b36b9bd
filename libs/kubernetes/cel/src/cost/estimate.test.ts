// Proves that estimated and actual costs are Kubernetes'. The numbers are those of k8s.io/apiextensions-apiserver 0.37.
import { expect, it } from "vitest";
import { Cel, typeOfSchema } from "../mod.ts";

const text = { type: "string", maxLength: 20 };
const type = typeOfSchema(
  {
    type: "object",
    properties: {
      name: text,
      free: { type: "string" },
      mode: { type: "string", enum: ["on", "off"] },
      namespace: text,
      words: { type: "array", maxItems: 10, items: text },
      ports: {
        type: "array",
        items: { type: "object", required: ["name"], properties: { name: text, port: { type: "integer" } } },
      },
      labels: { type: "object", maxProperties: 8, additionalProperties: text },
      any: { "x-kubernetes-int-or-string": true },
    },
  },
  "Self",
  true,
);
const self = {
  name: "hello world",
  free: "10.0.0.1",
  mode: "on",
  namespace: "ns",
  words: ["b", "a", "b"],
  ports: [{ name: "a", port: 80 }, { name: "b" }],
  labels: { a: "x" },
  any: "50%",
  metadata: { name: "a" },
};

it.each([
  ["self.name == self.free", 12, 5],
  ["self.mode.matches('^o(n|ff)$')", 5, 5],
  ["self.free.matches('^[0-9.]+$')", 943721, 5],
  ["self.__namespace__.contains(self.name)", 68, 6],
  ["self.name in self.words", 14, 7],
  ["self.name in ['a', 'b']", 14, 2],
  ["self.words.all(w, w.startsWith(self.name) || true)", 143, 27],
  ["self.ports.all(p, self.ports.exists_one(q, p.name == q.name))", 819748628625, 41],
  ["self.ports.filter(p, has(p.port)).map(p, p.name).size() > 0", 6775410, 35],
  ["self.labels.all(k, v, k.matches('a+') && v.matches('x+'))", 123, 10],
  ["self.labels['a'].lowerAscii().contains('x')", 19, 5],
  ["self.name.replace('l', 'xyz').contains('x')", 42, 7],
  ["self.name.split(' ').all(w, w.size() > 1)", 499, 18],
  ["self.words.join(', ').contains('a')", 166, 5],
  ["sets.contains(self.words, ['a'])", 23, 6],
  ["self.words.sort().distinct().size() == 2", 20236, 62],
  ["self.words.indexOf('a') == 1", 93, 3],
  ["cidr('10.0.0.0/8').containsIP(self.free)", 314580, 5],
  ["format.dns1123Label().validate(self.name).hasValue()", 260, 20],
  ["type(self.any) == string ? self.any.endsWith('%') : self.any > 0", 7, 7],
  ["self.metadata.name.matches('^a')", 105, 4],
])("%s is estimated at %d and costs %d", (expression, estimate, cost) => {
  const compiled = new Cel({ self: type }).compile(expression, { isNew: true });
  if (!compiled.ok) throw new Error(compiled.problem);
  expect(compiled.program.estimateCost(type)).toBe(estimate);
  expect(compiled.program.run({ self })).toMatchObject({ ok: true, cost });
});

it("estimates matches(text, pattern) at one as Kubernetes 1.36 does, and meters it like text.matches(pattern)", () => {
  const compiled = new Cel({ self: type }).compile("matches(self.free, '^[0-9.]+$')", { isNew: true });
  if (!compiled.ok) throw new Error(compiled.problem);
  expect(compiled.program.estimateCost(type)).toBe(3);
  expect(compiled.program.run({ self: { free: "1".repeat(999) } })).toMatchObject({ ok: true, cost: 302 });
});
