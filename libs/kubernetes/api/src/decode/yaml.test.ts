// Proves that YAML scalars have the types that kube-apiserver 1.34 gives them, and that YAML responses read back equal.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { parseYaml } from "./yaml-parser.ts";
import { formatYaml } from "./yaml-writer.ts";

function read(source: string): string {
  const parsed = parseYaml(source);
  return parsed.ok ? JSON.stringify(parsed.value) : parsed.message;
}

test.each([
  ["[yes, No, y, OFF, oN, 'yes', !!str on]", '[true,false,true,false,"oN","yes","on"]'],
  ["[0644, 0o17, 089, 0x1F, -0b11, 1_000, 1e3, +.5]", "[420,15,89,31,-3,1000,1000,0.5]"],
  ["[1:30, 2001-01-01, _1, ~, !!binary aGk=]", '["1:30","2001-01-01","_1",null,"hi"]'],
  ["v: 1700000000123456789", '{"v":1700000000123456789}'],
  ["a: 1\nb: c: d", "error converting YAML to JSON: yaml: line 2: Nested mappings are not allowed in compact mappings"],
])("%s", (source, json) => {
  expect(read(source)).toBe(json);
});

test("a string is read back as itself, also by a YAML 1.1 or 1.2 library", async () => {
  const parts = fc.constantFrom("", "0", "1", "8", "_", ".", ":", "-", "x", "o", "e", "y", "on", "~", "inf", "<<", " ");
  const text = fc.array(parts, { maxLength: 4 }).map((all) => all.join(""));
  const check = (value: string): void => {
    const object = { [`${value}`]: value };
    const written = formatYaml(object);
    expect(read(written)).toBe(JSON.stringify(object));
    for (const version of ["1.1", "1.2"] as const) expect(parse(formatYaml([value]), { version })).toEqual([value]);
  };
  await fc.assert(fc.property(text, check), { seed: 1, numRuns: 500 });
});
