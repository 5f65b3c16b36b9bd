// `node test/helm/main.ts [FOLDER] [--only=a,b] [--rollback] [--verbose]`: plans the install, upgrade and removal of each chart
// in FOLDER against upstream's control plane, then makes them with the real helm, and compares. README.md has the details.
import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { isHarm, type Report } from "@keelson/plan/report";
import { nameOf, verdictText } from "@keelson/plan/sections";
import { differences, harmsOf, observe, predicted } from "./facts.ts";
import { runIsolated, type Upstream, withUpstream } from "./upstream.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: "string" },
    rollback: { type: "boolean", default: false },
    verbose: { type: "boolean", default: false },
    isolated: { type: "boolean", default: false },
  },
});

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const keelson = join(import.meta.dirname, "../../services/cli/src/main.ts");

/** Resolves with whether the plan named exactly what then happened, and failed the default gate only if harm was seen. */
async function judge(
  upstream: Upstream,
  words: readonly string[],
  afterwards?: () => Promise<unknown>,
): Promise<boolean> {
  const title = words.slice(0, 2).join(" ");
  const before = await observe(upstream.client);
  const plan = await upstream.run(process.execPath, [keelson, "plan", "helm", ...words, "--json"]);
  const touched = differences(before, await observe(upstream.client));
  upstream.takeInterrupted();
  const real = await upstream.run("helm", [...words, "--timeout=60s"]);
  await upstream.rest();
  const after = await observe(upstream.client);
  const happened = differences(before, after);
  const harms = harmsOf(before, after, upstream.takeInterrupted());
  await afterwards?.();
  if (plan.output === "") {
    print(`MISS  ${title}: ${plan.errors.trim()}`);
    return false;
  }
  const report = JSON.parse(plan.output) as Report;
  const expected = predicted(report);
  const problems = {
    "changed by the plan": touched,
    "not predicted": happened.filter((fact) => !expected.includes(fact)),
    "did not happen": expected.filter((fact) => !happened.includes(fact)),
    "harm that was not predicted": isHarm(report.grade) ? [] : harms,
    "harm that was not seen": isHarm(report.grade) && real.code === 0 && harms.length === 0 ? [report.grade] : [],
    "helm's outcome":
      (real.code === 0) === (report.rejected.length === 0) ? [] : [real.errors.trim() || "it succeeded"],
  };
  const isMatch = Object.values(problems).flat().length === 0;
  print(
    `${isMatch ? "match" : "MISS "} ${title}: ${happened.length} facts, ${report.grade}, exit code ${plan.code}. ${verdictText(report)}`,
  );
  for (const [label, lines] of Object.entries(problems))
    if (lines.length > 0) print(`    ${label}: ${lines.join("; ")}`);
  if (harms.length > 0) print(`    seen: ${harms.join("; ")}`);
  for (const { grade, object, reason, message } of report.consequences)
    if (isHarm(grade) || (values.verbose && grade === "unknown"))
      print(`    ${grade} (${reason}): ${object ? nameOf(object) : ""} ${message}`);
  if (values.verbose) for (const { topic, message } of report.notSimulated) print(`    ${topic}: ${message}`);
  return isMatch;
}

async function judgeChart(upstream: Upstream, folder: string, name: string): Promise<readonly boolean[]> {
  const [valuesFile, results] = [join(folder, "values.yaml"), join(folder, "hook-results.yaml")];
  const flags = [`--namespace=${name}`, ...(existsSync(valuesFile) ? ["-f", valuesFile] : [])];
  const createResults = async (): Promise<void> => {
    if (!existsSync(results)) return;
    await upstream.run("kubectl", ["create", `--namespace=${name}`, "-f", results]);
    await upstream.rest();
  };
  const outcomes = [
    await judge(upstream, ["install", name, join(folder, "old"), "--create-namespace", ...flags], createResults),
    await judge(upstream, ["upgrade", name, join(folder, "new"), ...flags]),
  ];
  if (values.rollback) outcomes.push(await judge(upstream, ["rollback", name, `--namespace=${name}`]));
  return [...outcomes, await judge(upstream, ["uninstall", name, `--namespace=${name}`])];
}

if (values.isolated) {
  const folder = resolve(positionals[0] ?? join(import.meta.dirname, "charts"));
  const outcomes = await withUpstream(async (upstream) => {
    const all: boolean[] = [];
    for (const name of values.only?.split(",") ?? readdirSync(folder))
      all.push(...(await judgeChart(upstream, join(folder, name), name)));
    return all;
  });
  print(`${outcomes.filter(Boolean).length} of ${outcomes.length} plans match`);
  process.exitCode = outcomes.length > 0 && outcomes.every(Boolean) ? 0 : 1;
} else {
  // The API server calls the charts' webhooks and aggregated APIs at their Services' addresses, which must lead nowhere.
  process.exitCode = runIsolated();
}
