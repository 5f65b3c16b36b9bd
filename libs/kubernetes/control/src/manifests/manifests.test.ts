// Proves how manifests are read, in which order and how often they are applied, and what is reported.
import { keyOf, type ObjectLike, resources } from "@keelson/api";
import { utf8 } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { ApiClient } from "../client/contract.ts";
import { ManifestApplier } from "./applier.ts";
import { parseManifest } from "./documents.ts";

const parse = (text: string | Uint8Array) =>
  parseManifest(typeof text === "string" ? utf8(text) : text, async () => undefined);
const yaml = (kind: string, name: string, apiVersion = "v1"): string =>
  `---\napiVersion: ${apiVersion}\nkind: ${kind}\nmetadata:\n  name: ${name}\n`;

test("a manifest reads the same however it was saved", async () => {
  const text = `# comment\n${yaml("ConfigMap", "a")}data:\n  k: |\n    é\n    ---\n--- # empty\n${yaml("Secret", "b")}...\n`;
  const expected = await parse(text);
  expect(expected).toMatchObject({ objects: [{ data: { k: "é\n---\n" } }, { kind: "Secret" }] });
  const utf16 = (isLittle: boolean): Uint8Array =>
    Uint8Array.from(
      `\uFEFF${text}`.split("").flatMap((one) => {
        const pair = [one.charCodeAt(0) >> 8, one.charCodeAt(0) & 255];
        return isLittle ? pair.reverse() : pair;
      }),
    );
  const list = JSON.stringify({ kind: "List", items: "objects" in expected && expected.objects }, undefined, "\t");
  for (const saved of [
    `\uFEFF${text}`,
    `%YAML 1.1\n---\n${text}`,
    text.replaceAll("\n", "\r\n"),
    text.replaceAll("---\na", "\uFEFF---\na"),
    utf16(true),
    utf16(false),
    list,
  ])
    expect(await parse(saved)).toEqual(expected);
});

test.each([
  [`${yaml("Pod", "a")}${yaml("Pod", "b")}\tspec: x\n`, "line 11: "],
  [`${yaml("Pod", "a")}${yaml("Pod", "b")}kind: Pod\n`, 'line 11: key "kind" already set'],
  [`${yaml("Pod", "a")}---\nkind: Pod\n`, "the document at line 6 has no apiVersion"],
  [yaml("Pod", "1"), "metadata.name that is not a string"],
  [yaml("Pod", "a", "../v1"), "invalid apiVersion"],
  ["- a\n", "is not an object"],
  [Uint8Array.of(0x61, 0xe9), "neither UTF-8 nor UTF-16"],
])("%j is rejected whole", async (text, problem) => {
  expect(await parse(text)).toEqual({ problem: expect.stringContaining(problem) as string });
});

test("no document is lost or invented, whatever its text holds", async () => {
  const line = fc.constantFrom("---", "...", "%YAML 1.1", "# c", "a: b", "--- x");
  const property = fc.property(
    fc.array(fc.array(line, { minLength: 1 }), { maxLength: 4 }),
    fc.constantFrom("", "...\n", "---\n"),
    async (texts, end) => {
      const source = texts
        .map((lines) => `${yaml("K", "k")}text: |\n${lines.map((one) => ` ${one}\n`).join("")}${end}`)
        .join("");
      expect(await parse(source)).toMatchObject({ objects: texts.map((lines) => ({ text: `${lines.join("\n")}\n` })) });
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 50 });
});

/** An API that serves Widgets one pass after their definition, and rejects the names in `denied`. */
function setUp() {
  const state = {
    nowMs: 0,
    writes: [] as string[],
    denied: new Set<string>(),
    hasWidgets: false,
    record: undefined as unknown,
  };
  const missing = { ok: false, status: { code: 404, reason: "NotFound", message: "" } };
  const client = {
    get: async () => (state.record === undefined ? missing : { ok: true, object: state.record }),
    read: async (path: string) => {
      const widgets = { name: "widgets", kind: "Widget", namespaced: true };
      const served = [resources.namespaces, resources.secrets, resources.customresourcedefinitions].map((one) => ({
        ...one,
        name: one.resource,
      }));
      return path.includes("example") && !state.hasWidgets
        ? missing
        : { ok: true, object: { resources: [...served, widgets] } };
    },
    patch: async (_type: unknown, _key: string, body: ObjectLike, { cause }: { cause: { why: string } }) => {
      if (state.denied.has(body.metadata?.name ?? "")) return { ok: false, status: { code: 403, message: "denied" } };
      if (body.kind === "ConfigMap") state.record = body;
      else state.writes.push(`${cause.why} ${keyOf(body)}`);
      return { ok: true };
    },
  } as unknown as ApiClient;
  const clock = {
    monoMs: () => state.nowMs,
    after: (_: number, callback: () => void) => callback(),
  } as unknown as Clock;
  const start = (): ManifestApplier => new ManifestApplier({ clock, recordName: "manifests", label: (name) => name });
  /** Returns the writes. */
  const sync = async (applier: ManifestApplier, texts: Record<string, string>): Promise<readonly string[]> => {
    const files = Object.entries(texts).map(([name, text]) => ({ name, version: text, read: () => utf8(text) }));
    if (applier.isDue(files)) await applier.pass(client, files, () => false);
    return state.writes.splice(0);
  };
  return { state, start, sync };
}

test("namespaces and definitions come first, and only what failed is retried", async () => {
  const { state, start, sync } = setUp();
  const applier = start();
  const files = {
    a: yaml("Widget", "w", "example.com/v1") + yaml("Secret", "s") + yaml("Secret", "bad"),
    b: yaml("CustomResourceDefinition", "widgets", "apiextensions.k8s.io/v1") + yaml("Namespace", "ns"),
    c: "kind: [",
  };
  state.denied.add("bad");
  expect(await sync(applier, files)).toEqual(["b widgets", "b ns", "a default/s"]);
  expect(applier.problems()).toEqual([expect.stringMatching(/^c: line 1: /)]);
  state.hasWidgets = true;
  expect(await sync(applier, files)).toEqual([]);
  state.nowMs += 1_000;
  expect(await sync(applier, files)).toEqual(["a default/w"]);
  expect(applier.problems()[0]).toBe("a: Secret bad: denied");
  state.denied.clear();
  state.nowMs += 2_000;
  expect(await sync(applier, { ...files, c: "" })).toEqual(["a default/bad"]);
  expect(applier.problems()).toEqual([]);
});

test("a version is applied once, also across restarts, and again after its file was removed", async () => {
  const { start, sync } = setUp();
  const [a, b] = [yaml("Secret", "a"), yaml("Secret", "b")];
  expect(await sync(start(), { a, b })).toHaveLength(2);
  const applier = start();
  expect(await sync(applier, { a, b: `${b}type: new` })).toEqual(["b default/b"]);
  expect(await sync(applier, {})).toEqual([]);
  expect(await sync(applier, { a })).toEqual(["a default/a"]);
});

test("an object belongs to one file, and can move to another", async () => {
  const { state, start, sync } = setUp();
  const [applier, secret] = [start(), yaml("Secret", "s")];
  await sync(applier, { b: secret });
  expect(await sync(applier, { a: secret, b: `${secret}type: new` })).toEqual(["b default/s"]);
  state.nowMs += 1_000;
  await sync(applier, { a: secret, b: `${secret}type: new` });
  expect(applier.problems()).toEqual(["a: Secret s: it is also in b"]);
  expect(await sync(applier, { a: secret, b: "" })).toEqual(["a default/s"]);
});
