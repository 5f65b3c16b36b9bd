// Proves that no page, comment or message names a release before 0.8. Describe what older data looks like instead.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repository } from "./sources.ts";

const version = String.raw`0\.[1-7](\.\d)?(?!\.?\d)`;
const unit = String.raw`(\s|-|–)?(%|[mµ]?s|seconds?|[KMG]i?B|cores?|times|(to|and) \d[\d.]* ?[mµ]?s)(?![a-z])`;

/** Such a number is a release by the words around it. Elsewhere it is a figure, or the version of another program. */
const mention = new RegExp(
  [
    String.raw`\b(releases?|keelson|builds?|before|since|until|under|runs?|up to|from|of|in|rollback to|which) ${version}(?!${unit})`,
    String.raw`\b${version} (or|and) (earlier|later|older)`,
  ].join("|"),
  "i",
);

/** This file's examples, and the recorded data of each release. */
const exemptFile = /^test\/static\/tidy\/old-releases\.test\.ts$|^test\/compat\//;

function isExempt(path: string, line: string): boolean {
  const isRowOfFormats = path === "docs/compatibility.md" && line.startsWith("|");
  return isRowOfFormats || line.includes("a multiple of 0.1");
}

test("a release is told from a figure", () => {
  const releases = ["Release 0.5 ignores it", "files of 0.5.", "up to 0.7.0", "needs 0.6 or later", "From 0.2"];
  const others = ["up to 0.1 s", "a share of 0.25", "from 0.8.0", "of 0.2 %", "cri-dockerd 0.4", "in 10.0.1.0/24"];
  expect([...releases, ...others].filter((text) => mention.test(text))).toEqual(releases);
});

test("only the tables of formats name a release before 0.8", () => {
  const words = ["ls-files", "--cached", "--others", "--exclude-standard", "*.ts", "*.tsx", "*.cjs", "*.md", "*.proto"];
  const paths = execFileSync("git", words, { cwd: repository, encoding: "utf8" })
    .split("\n")
    .filter((path) => path !== "" && !exemptFile.test(path) && existsSync(join(repository, path)));
  const found = paths.flatMap((path) =>
    readFileSync(join(repository, path), "utf8")
      .split("\n")
      .flatMap((line, i) => (mention.test(line) && !isExempt(path, line) ? `${path}:${i + 1}: ${line.trim()}` : [])),
  );
  expect(paths.length).toBeGreaterThan(2_000);
  expect(found).toEqual([]);
});
