// Tests that a command line is accepted as kubectl takes it and as Keelson prints it, and that -o yaml is safe to print.
import { parseFlags } from "@keelson/process";
import { expect, test } from "vitest";
import { splitLeadingFlags, withOutputFormat, withWholeTimes } from "./arguments.ts";
import { asYaml } from "./yaml-output.ts";

const text = { kind: "string", default: undefined, help: "" } as const;
const bool = { kind: "bool", default: false, help: "" } as const;
const flags = { namespace: text, selector: text, since: text, patch: bool, "all-namespaces": bool, json: bool };

function parse(...argv: readonly string[]): unknown {
  const formatted = withOutputFormat(flags, argv);
  const parsed = parseFlags(flags, { argv: withWholeTimes(formatted.argv) });
  return parsed.ok ? { ...parsed.values, args: parsed.positional, isYaml: formatted.isYaml } : parsed.problems;
}

test.each([
  [["-n", "shop"], { namespace: "shop" }],
  [["-nshop"], { namespace: "shop" }],
  [["-n=shop"], { namespace: "shop" }],
  [["-namespace", "shop"], { namespace: "shop" }],
  [["-lapp=web", "-Ap"], { selector: "app=web", "all-namespaces": true, patch: true }],
  [["-pn", "shop", "-A=false"], { namespace: "shop", patch: true, "all-namespaces": false }],
  [["-o", "json", "pods"], { json: true, isYaml: false, args: ["pods"] }],
  [["-oJSON"], { json: true }],
  [["--output=yaml"], { json: true, isYaml: true }],
  [["-o", "wide"], { json: false }],
  [["--since", "-p"], { since: "-p", patch: false }],
  [["--", "-o", "json"], { json: false, args: ["-o", "json"] }],
  [["deployment/web -n shop"], { namespace: "shop", args: ["deployment/web"] }],
  [["--selector=a/b -n shop"], { selector: "a/b -n shop", namespace: undefined }],
  [["--since", "2026-01-31", "20:40:05", "pods"], { since: "2026-01-31 20:40:05", args: ["pods"] }],
  [["-f"], ["unknown flag: --f"]],
  [["-n"], ["flag needs a value: --namespace"]],
])("%j", (argv, expected) => {
  expect(parse(...argv)).toMatchObject(expected);
});

test("-o is a format only where it can be one", () => {
  expect(() => parse("-o", "jsonpath={.x}")).toThrow('-o must be json, yaml or wide, not "jsonpath={.x}"');
  expect(() => parse("-o")).toThrow("-o must be");
  expect(withOutputFormat({ json: bool, output: text }, ["-o", "json"]).argv).toEqual(["--output=json"]);
  const certs = { output: { ...text, oneOf: ["text", "json"] } };
  expect(withOutputFormat(certs, ["--json"]).argv).toEqual(["--output=json"]);
  expect(withOutputFormat(certs, ["-oyaml"])).toEqual({ argv: ["--output=json"], isYaml: true });
  expect(withOutputFormat({}, ["-o", "json"]).argv).toEqual(["-o", "json"]);
});

test("kubectl's global flags may precede the command", () => {
  const leading = ["-n", "log", "--context=a", "-ojson", "--as", "ada"];
  expect(splitLeadingFlags([...leading, "log", "-p"])).toEqual({ leading, rest: ["log", "-p"] });
  expect(splitLeadingFlags(["--ask", "log"]).leading).toEqual([]);
});

test("YAML has a document for each value, exact numbers, and nothing that controls a terminal", () => {
  let printed = "";
  const out = asYaml((piece) => (printed += piece));
  for (const piece of ['{"n":9007199254740993,"s":"no"}\n', "progress\n", '{"s":"a\\u202eb"}\n']) out(piece);
  expect(printed).toBe('"n": 9007199254740993\ns: "no"\nprogress\n---\n{"s":"a\\u202eb"}\n');
});
