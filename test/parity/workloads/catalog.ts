// Finds the scenario files, and reads and writes their recordings.
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Scenario } from "./scenario.ts";

export type ScenarioFile = {
  /** Such as `pods/probes`. */
  readonly name: string;
  readonly scenarios: readonly Scenario[];
};

/** Upstream's observations, by scenario. */
export type Recording = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

const scenarioFolder = join(import.meta.dirname, "scenarios");

/** Loads the files whose name starts with one of `prefixes` (default: all). Files without scenarios are left out. */
export async function loadScenarioFiles(prefixes: readonly string[] = [""]): Promise<readonly ScenarioFile[]> {
  const names = readdirSync(scenarioFolder, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts") && !path.endsWith(".test.ts"))
    .map((path) => path.slice(0, -".ts".length))
    .filter((name) => prefixes.some((prefix) => name.startsWith(prefix)))
    .toSorted();
  const files: ScenarioFile[] = [];
  for (const name of names) {
    const { scenarios } = (await import(join(scenarioFolder, `${name}.ts`))) as Partial<ScenarioFile>;
    if (scenarios !== undefined) files.push({ name, scenarios });
  }
  return files;
}

export function readRecording({ name }: ScenarioFile): Recording {
  return existsSync(recordingPath(name)) ? (JSON.parse(readFileSync(recordingPath(name), "utf8")) as Recording) : {};
}

/** Updates one scenario's entry, and drops the entries of scenarios that the file no longer has. */
export function record(file: ScenarioFile, scenario: string, observations: Recording[string]): void {
  const all = { ...readRecording(file), [scenario]: observations };
  // One line per observation keeps diffs readable.
  const entries = file.scenarios.flatMap(({ name }) => {
    const lines = Object.entries(all[name] ?? {}).map(
      (pair) => `    ${pair.map((part) => JSON.stringify(part)).join(": ")}`,
    );
    return lines.length === 0 ? [] : `  ${JSON.stringify(name)}: {\n${lines.join(",\n")}\n  }`;
  });
  mkdirSync(dirname(recordingPath(file.name)), { recursive: true });
  writeFileSync(recordingPath(file.name), `{\n${entries.join(",\n")}\n}\n`);
}

function recordingPath(name: string): string {
  return join(import.meta.dirname, "recordings", `${name}.json`);
}
