// Compares the effects of requests on our API server with upstream's recorded ones. Exit code 1 when they differ.
//   --record        first record upstream's; needs kube-apiserver, kube-controller-manager and etcd on PATH
//   --only PATTERN  only scenarios whose name matches      --port-base N  first of twenty ports
//   --all           also print the listed differences      --examples N   steps printed per difference
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { startWebhook } from "../sequences/webhook.ts";
import { type Difference, differencesOf, stale, summarize, unlisted } from "./compare.ts";
import { startKeelson } from "./keelson.ts";
import type { Scenario } from "./observer.ts";
import { readRecordings, writeRecording } from "./recording.ts";
import { prepareServer, runScenario, scenariosOf } from "./suite.ts";
import { readSurface, recordedSurface, writeSurface } from "./surface.ts";
import { startUpstream } from "./upstream.ts";

const { values: options } = parseArgs({
  options: {
    record: { type: "boolean", default: false },
    all: { type: "boolean", default: false },
    only: { type: "string", default: "" },
    examples: { type: "string", default: "2" },
    "port-base": { type: "string", default: "31800" },
  },
});
const webhook = await startWebhook();
const failures: string[] = [];
if (options.record) await record();

const server = await startKeelson();
await prepareServer(server, webhook);
const scenarios = chosenScenarios();
const recordings = readRecordings([...scenarios.keys()]);
const differences: Difference[] = [];
let steps = 0;
await forEach(scenarios, async (name, scenario) => {
  const ours = await runScenario(name, scenario, { server, webhook });
  differences.push(...differencesOf(name, recordings.get(name) ?? new Map(), ours));
  steps += ours.size;
});
const unexpected = unlisted(differences);
if (options.only === "") failures.push(...stale(differences));
const differing = new Set(unexpected.map(({ step }) => step)).size;
const report = [
  ...summarize(options.all ? differences : unexpected, Number(options.examples)),
  ...failures,
  `${scenarios.size} scenarios, ${steps} steps, ${differing} with differences that are not listed`,
];
process.stdout.write(`${report.join("\n\n")}\n`, () => process.exit(differing + failures.length > 0 ? 1 : 0));

function chosenScenarios(): Map<string, Scenario> {
  const chosen = [...scenariosOf(recordedSurface())].filter(([name]) => new RegExp(options.only).test(name));
  if (chosen.length === 0) throw new Error(`no scenario matches ${options.only}`);
  return new Map(chosen);
}

/** A scenario that throws fails the run, but not the scenarios after it. */
async function forEach(all: Map<string, Scenario>, run: (name: string, scenario: Scenario) => Promise<void>) {
  for (const [name, scenario] of all)
    await run(name, scenario).catch((error: unknown) => failures.push(`${name} failed: ${String(error)}`));
}

async function record(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "keelson-parity-effects-"));
  const upstream = await startUpstream(directory, Number(options["port-base"]));
  try {
    await prepareServer(upstream, webhook);
    writeSurface(await readSurface(upstream));
    await forEach(chosenScenarios(), async (name, scenario) => {
      writeRecording(name, await runScenario(name, scenario, { server: upstream, webhook }));
      process.stderr.write(`recorded ${name}\n`);
    });
  } finally {
    await upstream.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}
