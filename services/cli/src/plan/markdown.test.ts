// Proves that a comment has the verdict first, fits GitHub's limit, and shows any name or message as text.
import { createPrng } from "@keelson/base";
import type { Consequence, ObjectChange, Report } from "@keelson/plan/report";
import { verdictText } from "@keelson/plan/sections";
import { expect, test } from "vitest";
import { acceptedIn } from "./accepted.ts";
import { markdownOf } from "./markdown.ts";

const ref = (name: string) => ({ resource: "configmaps", kind: "ConfigMap", namespace: "shop", name });

function reportOf(names: readonly string[], text: string): Report {
  const fields = [{ path: "data.mode", before: '"slow"', after: text }];
  const objects = names.map((name): ObjectChange => ({
    object: ref(name),
    action: "updated",
    isDirect: true,
    fields,
    runs: 1,
  }));
  const consequences = names.map((name): Consequence => ({
    grade: "outage",
    object: ref(name),
    reason: "down",
    message: text,
    fields,
    runs: 1,
  }));
  const none = { pods: [], pending: [], blocked: [], outages: [], volumes: [] };
  const rejected = consequences.map(({ message }, at) => ({ object: ref(names[at] ?? ""), message, runs: 1 }));
  return {
    ...none,
    verdict: "harmful",
    grade: "outage",
    runs: 1,
    consequences,
    rejected,
    objects,
    notSimulated: [{ topic: "input", message: `${text}.` }],
  };
}

test("the verdict comes first, then its cause, the harm, and how to accept that", () => {
  const report = reportOf(["conf", "other"], "is rejected: see spec.data, or ask @admins");
  const [open = ""] = markdownOf(report, { gate: "degraded" }).split("<details>");
  expect(open.split("\n")[0]?.replaceAll("`", "")).toBe(`### ${verdictText(report)}`);
  expect(open).toContain("- `configmap/conf -n shop` is rejected: see `spec.data`, or ask `@admins`\n");
  expect(acceptedIn(open)).toEqual(["down:shop/configmap/conf", "down:shop/configmap/other"]);
  expect(open.split("**Lasting outage**")[0]).toContain(
    'updated\n  ```diff\n  - data.mode: "slow"\n  + data.mode: is rejected',
  );
});

test("the cluster is named below the verdict", () => {
  const cluster = { context: "@production", server: "https://10.0.0.1:6443" };
  const lines = markdownOf(reportOf(["conf"], "is rejected"), { cluster }).split("\n");
  expect(lines[2]).toBe("Cluster: `@production (https://10.0.0.1:6443)`");
});

test("a large report fits into a comment, and counts what it leaves out", () => {
  const names = Array.from({ length: 3_000 }, (_, at) => `object-${at}`);
  const markdown = markdownOf(reportOf(names, "ü😀`".repeat(5_000)));
  expect(Buffer.byteLength(markdown)).toBeLessThan(65_536);
  const [, open = ""] = markdown.split(/\*\*Lasting outage|<details>/);
  expect((open.match(/^- `config/gm)?.length ?? 0) + Number(/and (\d+) more, which/.exec(open)?.[1])).toBe(3_000);
  expect(markdown).toMatch(/Changed objects \(2995\)[^]*<\/details>\n$/);
});

test("outside code there are only words, whatever the names and messages are", () => {
  const pieces = [
    "`",
    "``",
    "```",
    " ",
    "\n",
    "\r",
    "\\",
    "</details>",
    "<img src=x>",
    "[a](b)",
    "@team",
    "#1",
    "www.a.io",
    "/merge",
    "*",
    "$",
    "|",
    "1.",
    ":+1:",
    "&lt;",
    "word",
    ".",
    "\u202e",
  ];
  const prng = createPrng(57);
  const random = (): string =>
    Array.from({ length: 1 + prng.below(8) }, () => pieces[prng.below(pieces.length)]).join("");
  for (let run = 0; run < 1_000; run++) {
    const markdown = markdownOf(reportOf([random()], random()));
    const outside = markdown
      .replaceAll(/^ {2}```diff\n(?: {2}[-+#] .*\n)+ {2}```$/gm, "")
      .replaceAll(/(?<!`)(`+)(?!`).+?(?<!`)\1(?!`)/g, "C")
      .replaceAll(/^(?:### |- |\*\*[\w ]+\*\*$|<details><summary>[\w ()]+<\/summary>$|<\/details>$)/gm, "");
    expect(outside, markdown).toMatch(/^[A-Za-z\d\s,.:;()]*$/);
    expect(outside, markdown).not.toMatch(/^\d+\.|\w\.\w/m);
  }
});
