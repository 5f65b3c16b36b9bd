// Tests that configuration files are read in their common variants, and that errors name the field.
import { expect, it } from "vitest";
import { readConfigFile } from "./config-file.ts";

const kind = { group: "audit.k8s.io", kind: "Policy", versions: ["v1"] };
const read = (source: string) =>
  readConfigFile(source, kind, (fields) =>
    fields.children("rules").map((rule) => [rule.oneOf("level", ["None", "Metadata"]), rule.texts("users")]),
  );
const head = "apiVersion: audit.k8s.io/v1\nkind: Policy\n";

it("a file may begin with comments and empty documents, and have any line ends", () => {
  const rules = 'rules: [{level: None, users: ["a"]}]\n';
  const expected = { ok: true, value: [["None", ["a"]]] };
  expect(read(`# policy\n---\n\n---\n${head}${rules}`)).toEqual(expected);
  expect(read(`${head}${rules}`.replaceAll("\n", "\r\n"))).toEqual(expected);
  expect(read('{"apiVersion":"audit.k8s.io/v1","kind":"Policy","rules":[{"level":"None","users":["a"]}]}')).toEqual(
    expected,
  );
});

it("every problem is named with the path of its field", () => {
  expect(read(`${head}rules:\n- level: metadata\n- users: a\n  levle: None\nmore: 1\n`)).toEqual({
    ok: false,
    problems: [
      'rules[0].level: Unsupported value: "metadata": supported values: "None", "Metadata"',
      "rules[1].level: Required value",
      "rules[1].users: Invalid value: must be a list",
      'unknown field "more"',
      'unknown field "rules[1].levle"',
    ],
  });
  expect(read("")).toEqual({ ok: false, problems: ["the file is empty"] });
  expect(read("kind: Policy")).toEqual({ ok: false, problems: ["apiVersion: Required value"] });
  expect(read(head.replace("v1", "v1beta1"))).toMatchObject({ ok: false });
  expect(read(`${head}rules: []\nrules: []\n`)).toMatchObject({ ok: false });
});
