// `node test/gitops/main.ts FOLDER [--only=flux,argocd,argocd-layouts,cert-manager]`: compares plans with what the real controllers do on
// upstream's control plane. README.md has the details.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { must } from "@keelson/base";
import { ensureBundles } from "@keelson/supervisor";
import { temporaryDirectory } from "../e2e/local-cluster.ts";
import { runIsolated, withUpstream } from "../helm/upstream.ts";
import { compareCertificates } from "./certificates.ts";
import { Environment, type Outcome } from "./environment.ts";
import { compareLayouts } from "./layouts.ts";
import { compareSyncs } from "./syncs.ts";
import { tools } from "./tools.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { only: { type: "string" }, isolated: { type: "boolean", default: false } },
});
const definitions = must(positionals[0], "the folder of the CRDs is given");
const print = (line: string): void => void process.stdout.write(`${line}\n`);

const comparisons = new Map<string, (environment: Environment) => AsyncGenerator<Outcome>>([
  ...tools.map((tool) => [tool.name, (environment: Environment) => compareSyncs(environment, tool)] as const),
  ["argocd-layouts", compareLayouts],
  ["cert-manager", compareCertificates],
]);

/** Resolves with whether everything matched. Otherwise the controllers' logs are kept. */
async function compare(name: string): Promise<boolean> {
  const comparison = must(comparisons.get(name), `${name} is a comparison`);
  const directory = temporaryDirectory(name);
  print(`${name} logs to ${directory}`);
  const matches: boolean[] = [];
  await withUpstream(async (upstream) => {
    await using environment = new Environment(upstream, directory);
    await environment.kubectl("create", "-f", join(definitions, name.replace(/-layouts$/, "")));
    await upstream.rest();
    for await (const { title, problems } of comparison(environment)) {
      print([`${problems.length === 0 ? "match" : "MISS "} ${title}`, ...problems].join("\n    "));
      matches.push(problems.length === 0);
    }
  });
  print(`${name}: ${matches.filter(Boolean).length} of ${matches.length} match`);
  if (matches.every(Boolean)) rmSync(directory, { recursive: true });
  return matches.every(Boolean);
}

if (values.isolated) {
  await ensureBundles();
  for (const name of values.only?.split(",") ?? comparisons.keys()) if (!(await compare(name))) process.exitCode = 1;
} else process.exitCode = runIsolated();
