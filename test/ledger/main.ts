// The ledger's runs on real processes; README.md describes them. The exit code is 1 if a run finds something.
import { execFileSync } from "node:child_process";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { workloadNames } from "@keelson/operator-chaos";
import { bundledEnvironment } from "../runners/suite/bundled-programs.ts";
import { runClientGo } from "./client-go.ts";
import { type Programs, programsIn } from "./control-plane.ts";
import { runFaults } from "./faults.ts";
import type { TrafficResult } from "./traffic.ts";
import { runUpgrade } from "./upgrade.ts";

const usage = `node test/ledger/main.ts faults [--rounds N] [--pause-ms MS] [--checkout DIRECTORY] [--seed N]
node test/ledger/main.ts client-go [--faults N] [--pause-ms MS] [--checkout DIRECTORY | --upstream] [--seed N]
node test/ledger/main.ts upgrade --checkout DIRECTORY [--seed N]`;

/** No write of the client-go run may take longer. */
const slowestWriteMsMax = 1_500;
const problemsShownMax = 50;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: "string", default: "1" },
    rounds: { type: "string", default: "5" },
    faults: { type: "string", default: "100" },
    "pause-ms": { type: "string", default: "2000" },
    checkout: { type: "string" },
    upstream: { type: "boolean", default: false },
  },
});
const tell = (line: string): void => void process.stdout.write(`${line}\n`);
const common = { seed: wholeNumber("seed"), pauseMs: wholeNumber("pause-ms"), tell };

// The handlers of "exit" end the servers, also a paused one.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));
process.exitCode = (await run(positionals.join(" "))) ? 0 : 1;

async function run(command: string): Promise<boolean> {
  if (command === "client-go") return clientGo(values.upstream ? upstreamPrograms() : await keelsonPrograms());
  if (command === "faults" && !values.upstream)
    return report(await runFaults({ ...common, programs: await keelsonPrograms(), rounds: wholeNumber("rounds") }));
  if (command === "upgrade" && values.checkout !== undefined)
    return report(await runUpgrade({ ...common, workloads: workloadNames, earlier: await keelsonPrograms() }));
  tell(usage);
  return false;
}

async function keelsonPrograms(): Promise<Programs> {
  Object.assign(process.env, await bundledEnvironment());
  return programsIn(values.checkout === undefined ? undefined : resolve(values.checkout));
}

function upstreamPrograms(): Programs {
  for (const program of ["etcd", "kube-apiserver"])
    tell(execFileSync(program, ["--version"], { encoding: "utf8" }).split("\n")[0] ?? "");
  return { store: ["etcd"], apiserver: ["kube-apiserver"], env: {} };
}

async function clientGo(programs: Programs): Promise<boolean> {
  const faults = wholeNumber("faults");
  const totals = await runClientGo({ ...common, programs, faults });
  const { writes, failed, lost, doubled, slowestMs } = totals;
  tell(`${faults} kills, and ${faults} pauses of ${common.pauseMs} ms`);
  tell(`${writes} writes: ${failed} failed, ${lost} lost, ${doubled} applied twice; the slowest took ${slowestMs} ms`);
  tell(`${totals.failedReads} reads failed; the slowest took ${totals.slowestReadMs} ms`);
  // Upstream promises neither an answer nor a time.
  return lost + doubled === 0 && (values.upstream || (failed === 0 && slowestMs <= slowestWriteMsMax));
}

function report({ verdict, problems }: TrafficResult): boolean {
  const { accepted, refused, unknown, changes } = verdict;
  for (const problem of problems.slice(0, problemsShownMax)) tell(problem);
  tell(
    `${accepted} writes accepted, ${refused} refused, ${unknown} unknown; ${changes} changes; ${problems.length} problems`,
  );
  return problems.length === 0;
}

function wholeNumber(flag: "seed" | "rounds" | "faults" | "pause-ms"): number {
  if (!/^[1-9]\d*$/.test(values[flag])) throw new Error(`--${flag} must be a positive whole number`);
  return Number(values[flag]);
}
