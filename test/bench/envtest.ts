// The start of controller-runtime's envtest on Keelson and on upstream's programs: time until it is ready, and the CPU
// time and memory of both processes at that moment. The rounds alternate, so that load on the machine hits all alike.
// Then the reset of a test cluster, beside its start.
import { rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { type FlagSpec, parseFlags } from "@keelson/process";
import { findProgram } from "@keelson/supervisor";
import { keelson, temporaryDirectory } from "../e2e/local-cluster.ts";
import { type EnvironmentOptions, startEnvironment } from "../interop/envtest/environment.ts";
import { anonymousMb, cpuSeconds, pssMb } from "../harness/process-usage.ts";
import { median } from "./median.ts";
import { print } from "./print.ts";
import { measureReset, type ResetCosts } from "./test-cluster-reset.ts";

const flags = {
  rounds: { kind: "int", default: 5, min: 1, max: 100, help: "starts of each; the medians are printed" },
  upstream: { kind: "string", default: undefined, help: "folder of setup-envtest; by default the programs on PATH" },
} as const satisfies FlagSpec;

const columns = ["ready ms", "CPU ms", "anon. MiB", "PSS MiB"];

type Subject = EnvironmentOptions & { readonly name: string; readonly assets: string; readonly samples: number[][] };

/** `envtest [--rounds N] [--upstream FOLDER]` */
export async function envtest(args: readonly string[]): Promise<void> {
  const parsed = parseFlags(flags, { argv: args });
  if (!parsed.ok) throw new RangeError(parsed.problems.join("; "));
  const scratch = temporaryDirectory("envtest-bench");
  try {
    const assets = join(scratch, "keelson");
    const written = await keelson("envtest", "--dir", assets);
    if (written.code !== 0) throw new Error(written.err);
    const upstream = parsed.values.upstream ?? linkUpstream(scratch);
    const subjects: Subject[] = [
      { name: "Keelson", assets, samples: [] },
      { name: "with controllers", assets, env: { KEELSON_ENVTEST_CONTROLLERS: "all" }, samples: [] },
    ];
    // Without an address, kube-apiserver fails on a machine that has no default route.
    if (upstream === undefined) print("etcd or kube-apiserver is not on PATH, so there is no comparison");
    else subjects.push({ name: "upstream", assets: upstream, flags: ["--advertise-address=127.0.0.1"], samples: [] });
    for (let round = 0; round < parsed.values.rounds; round++)
      for (const subject of subjects) subject.samples.push(await measure(subject));
    const rows = subjects.map(({ samples }) => columns.map((_, i) => median(samples.map((sample) => sample[i])) ?? 0));
    printRow("", columns);
    for (const [i, { name }] of subjects.entries()) printRow(name, rows[i]?.map((value) => value.toFixed(0)) ?? []);
    const [ours = [], , theirs] = rows;
    if (theirs !== undefined)
      printRow(
        "Keelson / upstream",
        theirs.map((value, i) => ((ours[i] ?? 0) / value).toFixed(2)),
      );
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
  await printResets(parsed.values.rounds);
}

async function printResets(rounds: number): Promise<void> {
  const samples: ResetCosts[] = [];
  for (let round = 0; round < rounds; round++) samples.push(await measureReset());
  const costOf = (step: keyof ResetCosts): readonly [number, number] => [
    median(samples.map((sample) => sample[step].ms)) ?? 0,
    median(samples.map((sample) => sample[step].cpuMs)) ?? 0,
  ];
  const [startMs, startCpuMs] = costOf("start");
  print("");
  printRow("test cluster", ["ms", "CPU ms", "/ start", "CPU ratio"]);
  const names = { start: "start", remove: "reset, 1,000 deleted", restore: "reset, 1,000 created" } as const;
  for (const step of ["start", "remove", "restore"] as const) {
    const [ms, cpuMs] = costOf(step);
    printRow(names[step], [
      ms.toFixed(0),
      cpuMs.toFixed(0),
      (ms / startMs).toFixed(2),
      (cpuMs / startCpuMs).toFixed(2),
    ]);
  }
}

function linkUpstream(folder: string): string | undefined {
  for (const name of ["etcd", "kube-apiserver"]) {
    const program = findProgram(name);
    if (program === undefined) return undefined;
    symlinkSync(program, join(folder, name));
  }
  return folder;
}

/** One value for each column. */
async function measure(subject: Subject): Promise<number[]> {
  const { pids, readyMs, stop } = await startEnvironment(subject.assets, subject);
  try {
    const sum = (of: (pid: number) => number): number => pids.reduce((total, pid) => total + of(pid), 0);
    return [readyMs, sum(cpuSeconds) * 1000, sum(anonymousMb), sum(pssMb)];
  } finally {
    await stop();
  }
}

function printRow(name: string, cells: readonly string[]): void {
  print(`${name.padEnd(20)}${cells.map((cell) => cell.padStart(10)).join("")}`);
}
