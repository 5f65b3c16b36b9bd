// Benchmarks scheduling throughput with the workloads of upstream's scheduler_perf: the scheduler alone, or with an API
// server and a store.
import { mkdirSync, writeFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { runInProcess } from "./scheduler/in-process.ts";
import { runRealCluster } from "./scheduler/real-cluster.ts";
import { type Result, shapes, type Shape } from "./scheduler/shapes.ts";

const help = `npm run bench -- scheduler [--only REGEX] [--scale N,N] [--pods N] [--percentage N] [--cpu-prof DIR]
                                  [--api] [--port-base N]
  --scale       times as many nodes and pods as upstream has at 5,000 nodes (1)
  --pods        at most so many measured pods
  --percentage  share of the nodes that is looked at (0: by size, as the scheduler does by itself)
  --api         with an API server and a store: what the bindings cost is in the rate
`;

export async function scheduler(args: readonly string[]): Promise<void> {
  const text = (value: string) => ({ type: "string" as const, default: value });
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: text("."),
      scale: text("1"),
      pods: text("Infinity"),
      percentage: text("0"),
      "cpu-prof": text(""),
      "port-base": text("23600"),
      api: { type: "boolean" },
      help: { type: "boolean" },
    },
  });
  if (values.help === true) return print(help);
  const only = new RegExp(values.only);
  const atMost = Number(values.pods);
  print(
    "| Load | nodes | pods | pods/s | wanted | CPU per pod | decision, p99 |\n|---|---:|---:|---:|---:|---:|---:|\n",
  );
  const percentage = Number(values.percentage);
  for (const shape of shapes.filter(({ name }) => only.test(name))) {
    // What a scheduler that has run for a while has compiled.
    if (values.api !== true) await runInProcess(resized(shape, 0.1, 1_000), percentage, (run) => run());
    for (const scale of values.scale.split(",").map(Number)) {
      const sized = resized(shape, scale, atMost);
      const profileTo = values["cpu-prof"] === "" ? undefined : join(values["cpu-prof"], `${shape.name}-${scale}`);
      const result =
        values.api === true
          ? await runRealCluster(sized, Number(values["port-base"]), profileTo)
          : await runInProcess(sized, percentage, (run) => profiled(profileTo, run));
      report(sized, result);
    }
  }
}

function resized(shape: Shape, scale: number, measuredMax: number): Shape {
  const count = Math.min(measuredMax, shape.measured.count * scale);
  return {
    ...shape,
    nodes: shape.nodes * scale,
    placed: { ...shape.placed, count: shape.placed.count * scale },
    measured: { ...shape.measured, count },
  };
}

async function profiled<T>(file: string | undefined, run: () => Promise<T>): Promise<T> {
  if (file === undefined) return await run();
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.start");
  const result = await run();
  const { profile } = await session.post("Profiler.stop");
  session.disconnect();
  mkdirSync(join(file, ".."), { recursive: true });
  writeFileSync(`${file}.cpuprofile`, JSON.stringify(profile));
  return result;
}

function report({ name, nodes, measured: { count }, wanted }: Shape, result: Result): void {
  const { seconds, cpuSeconds, p99Ms, serverCpuSeconds } = result;
  const perPod = (cpu: number): string => `${Math.round((cpu * 1e6) / count)} µs`;
  const cells = [
    name,
    nodes.toLocaleString("en"),
    count.toLocaleString("en"),
    Math.round(count / seconds).toLocaleString("en"),
    `≥ ${wanted.toLocaleString("en")}`,
    perPod(cpuSeconds) +
      (serverCpuSeconds === undefined ? "" : ` + ${perPod(serverCpuSeconds)} of API server and store`),
    `${p99Ms.toFixed(2)} ms`,
  ];
  print(`| ${cells.join(" | ")} |\n`);
}

function print(text: string): void {
  process.stdout.write(text);
}
