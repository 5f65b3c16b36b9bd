// `npm run bench -- proxy [SERVICES]`: how long the proxy takes to write all Services of a large cluster, and one that
// changed, into the kernel of a network namespace of its own.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { createNodePrograms } from "@keelson/adapters";
import { parseProcessStat } from "@keelson/base";
import type { Forward } from "@keelson/netrules";
import type { Programs } from "@keelson/ports";
import { NftFilter } from "@keelson/service-kube-proxy";

const changes = 50;

export async function proxy(args: readonly string[]): Promise<void> {
  const services = Number(args[0] ?? 10_000);
  const namespace = `keelson-bench-${process.pid}`;
  if (spawnSync("ip", ["netns", "add", namespace]).status !== 0) {
    process.stdout.write("needs root, ip and nft\n");
    return;
  }
  try {
    await measure(inNamespace(namespace), services);
  } finally {
    spawnSync("ip", ["netns", "del", namespace]);
  }
}

async function measure(programs: Programs, services: number): Promise<void> {
  const filter = new NftFilter(programs, { clusterCidrs: ["10.244.0.0/16"], masqueradeAll: false });
  filter.begin(undefined);
  const watch = new Stopwatch();
  for (let index = 0; index < services; index++) filter.replace(`default/s${index}`, [forward(index, 3)]);
  await filter.write();
  const all = watch.lap();
  const laps: Lap[] = [];
  for (let change = 0; change < changes; change++) {
    filter.replace(`default/s${change}`, [forward(change, 2 + (change % 3))]);
    await filter.write();
    laps.push(watch.lap());
  }
  const times = laps.map(({ ms }) => ms).sort((a, b) => a - b);
  const sum = (cost: (lap: Lap) => number): number => laps.reduce((total, lap) => total + cost(lap), 0) / changes;
  const lines = [
    `${services} services with 3 endpoints each; CPU time holds on a busy machine, the rest does not`,
    `all: ${all.ms.toFixed(0)} ms; CPU: proxy ${all.ownMs.toFixed(0)} ms, nft ${all.programMs.toFixed(0)} ms`,
    `one that changed: median ${(times[changes >> 1] ?? 0).toFixed(1)} ms, worst ${(times.at(-1) ?? 0).toFixed(1)} ms; ` +
      `CPU: proxy ${sum((lap) => lap.ownMs).toFixed(1)} ms, nft ${sum((lap) => lap.programMs).toFixed(1)} ms`,
  ];
  process.stdout.write(`${lines.join("\n")}\n`);
}

/** What happened since the last one: on the clock, and as CPU time of this process and of programs that it ran. */
type Lap = { readonly ms: number; readonly ownMs: number; readonly programMs: number };

class Stopwatch {
  #last = now();

  lap(): Lap {
    const [before, after] = [this.#last, now()];
    this.#last = after;
    return {
      ms: after.ms - before.ms,
      ownMs: after.ownMs - before.ownMs,
      programMs: after.programMs - before.programMs,
    };
  }
}

function now(): Lap {
  const { user, system } = process.cpuUsage();
  const { childrenCpuMs } = parseProcessStat(readFileSync("/proc/self/stat", "utf8"));
  return { ms: performance.now(), ownMs: (user + system) / 1_000, programMs: childrenCpuMs };
}

function inNamespace(namespace: string): Programs {
  const programs = createNodePrograms();
  return {
    run: (command, args, options) =>
      programs.run("nsenter", [`--net=/var/run/netns/${namespace}`, command, ...args], options),
  };
}

function forward(index: number, endpoints: number): Forward {
  const place = `${index >> 8}.${index & 255}`;
  return {
    name: `default/s${index}:http`,
    family: 4,
    protocol: "TCP",
    port: 80,
    clusterIp: `10.96.${place}`,
    externalIps: [],
    sourceRanges: new Map(),
    nodePort: undefined,
    affinitySeconds: undefined,
    everywhere: Array.from({ length: endpoints }, (_, pod) => ({ address: `10.${pod + 1}.${place}`, port: 8080 })),
    here: [],
    isInternalLocal: false,
    isExternalLocal: false,
    healthCheckPort: undefined,
  };
}
