// Upstream's list of test names, and the tests implemented here. Each implementation has exactly one listed name.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "./test-context.ts";

/** What a test needs from a cluster; the README explains the classes. */
export type TestClass = "a" | "w" | "b" | "c";

export type ListedTest = {
  readonly class: TestClass;
  /** The SIG that owns the test, which is also its folder here. */
  readonly group: string;
  /** As upstream's suite prints it, without the leading `[sig-…]`. */
  readonly name: string;
};

export type TestBody = (context: TestContext) => Promise<void>;

/** Tests of one file by their names. */
export type Tests = Readonly<Record<string, TestBody>>;

const folder = join(import.meta.dirname, "..");
const groups = [
  "api-machinery",
  "apps",
  "architecture",
  "auth",
  "cli",
  "instrumentation",
  "network",
  "node",
  "scheduling",
  "storage",
] as const;

/** The tests of Kubernetes 1.32's conformance suite, one a line: `class|group|name`. */
export function readList(): readonly ListedTest[] {
  return readFileSync(join(folder, "names-1.32.txt"), "utf8")
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => {
      const [kind, group, name] = line.split("|") as [TestClass, string, string];
      return { class: kind, group, name };
    });
}

/** Every test that is written, from all files of the groups' folders; each exports `tests`. */
export async function loadTests(): Promise<ReadonlyMap<string, TestBody>> {
  const listed = new Set(readList().map(({ group, name }) => `${group}|${name}`));
  const bodies = new Map<string, TestBody>();
  for (const group of groups) {
    for (const file of readdirSync(join(folder, group)).sort()) {
      if (!file.endsWith(".ts")) continue;
      const { tests } = (await import(join(folder, group, file))) as { readonly tests: Tests };
      for (const [name, body] of Object.entries(tests)) {
        if (!listed.has(`${group}|${name}`)) throw new Error(`${group}/${file}: upstream's list has no test "${name}"`);
        if (bodies.has(name)) throw new Error(`${group}/${file}: "${name}" is defined twice`);
        bodies.set(name, body);
      }
    }
  }
  return bodies;
}
