// `npm run conformance`: runs our tests modelled on the Kubernetes 1.32 conformance suite, against the cluster in
// KUBECONFIG or one started for the run.
import { spawn } from "node:child_process";
import { parseArgs } from "node:util";
import { connectApi } from "./framework/api.ts";
import { startOwnCluster } from "./framework/own-cluster.ts";
import { type Outcome, readNodes, runTests } from "./framework/run-tests.ts";
import { loadTests, readList, type ListedTest } from "./framework/suite.ts";

const help = `Usage: npm run conformance -- [--class a,w,b,c] [--run REGEX] [--parallel N] [--image REFERENCE] [--list]

  --class     a: needs no pod, w: a webhook server, b: a simulated kubelet, c: real containers (default: c);
              separate several with commas
  --run       only tests whose name this regular expression matches
  --parallel  tests at a time (default: 4)
  --image     the test image, for the cluster in KUBECONFIG (default: keelson.local/test:1)
  --list      prints the chosen tests, and starts nothing

Without KUBECONFIG a cluster with real nodes is started on an isolated network; that needs root.
`;

const { values: flags } = parseArgs({
  options: {
    class: { type: "string", default: "c" },
    run: { type: "string", default: "" },
    parallel: { type: "string", default: "4" },
    image: { type: "string", default: "keelson.local/test:1" },
    list: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
const { KUBECONFIG: kubeconfig = "" } = process.env;
if (flags.help) process.stdout.write(help);
else if (kubeconfig === "" && !flags.list) process.exitCode = await runOnOwnCluster();
else process.exitCode = await run();

/** Reruns this command where the new cluster is reachable. */
async function runOnOwnCluster(): Promise<number> {
  process.stdout.write("starting a cluster …\n");
  const { enter, kubeconfig: path, image, remove } = await startOwnCluster();
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => stop.abort());
  try {
    const [program, ...words] = [...enter, process.execPath, ...process.argv.slice(1), `--image=${image}`];
    const env = { ...process.env, KUBECONFIG: path };
    const child = spawn(program as string, words, { stdio: "inherit", env, signal: stop.signal });
    return await new Promise((resolve) => {
      child.once("error", () => resolve(1));
      child.once("exit", (code) => resolve(code ?? 1));
    });
  } finally {
    await remove();
  }
}

async function run(): Promise<number> {
  const pattern = new RegExp(flags.run, "i");
  const classes = flags.class.toLowerCase().split(",");
  const listed = readList().filter((test) => classes.includes(test.class) && pattern.test(test.name));
  const bodies = await loadTests();
  const chosen = listed.flatMap((test) => {
    const body = bodies.get(test.name);
    return body === undefined ? [] : [{ test, body }];
  });
  if (flags.list) {
    for (const { group, name } of listed) print(`${bodies.has(name) ? "written" : "missing"}  [sig-${group}] ${name}`);
    return 0;
  }
  const api = connectApi(kubeconfig);
  try {
    const setting = { api, kubeconfig, image: flags.image, nodes: await readNodes(api) };
    const outcomes = await runTests(chosen, setting, { parallel: Number(flags.parallel), report });
    summarise(classes, listed, outcomes);
    return outcomes.every(({ failure }) => failure === undefined) ? 0 : 1;
  } finally {
    api.close();
  }
}

function report({ test, seconds, failure }: Outcome): void {
  const verdict = failure === undefined ? "ok  " : "FAIL";
  print(`${verdict} ${seconds.toFixed(1).padStart(6)} s  [sig-${test.group}] ${test.name}`);
  if (failure !== undefined) print(failure.slice(0, 2000).replaceAll(/^/gm, "        "));
}

/** Prints each failed test with its reason, and the count for each class. */
function summarise(classes: readonly string[], listed: readonly ListedTest[], outcomes: readonly Outcome[]): void {
  const byName = new Map(outcomes.map((outcome) => [outcome.test.name, outcome]));
  const rest = listed.flatMap((test) => {
    const outcome = byName.get(test.name);
    if (outcome !== undefined && outcome.failure === undefined) return [];
    const why = outcome === undefined ? "not written yet" : `failed: ${firstLine(outcome.failure ?? "")}`;
    return [{ class: test.class, line: `  [sig-${test.group}] ${test.name}: ${why}` }];
  });
  if (rest.length > 0) print(`\nNot passed:\n${rest.map(({ line }) => line).join("\n")}`);
  print("");
  for (const one of classes) {
    const [all, missing] = [listed, rest].map((some) => some.filter((each) => each.class === one).length) as [
      number,
      number,
    ];
    print(`class ${one}: ${all - missing} of ${all}`);
  }
}

function firstLine(text: string): string {
  return (text.split("\n")[0] as string).slice(0, 200);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
