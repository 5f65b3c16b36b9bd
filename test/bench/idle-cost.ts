// `node test/bench/idle-cost.ts CHECKOUT`: what three idle control planes cost, beside three of another checkout. Both run at the
// same time, so that other load affects them alike. This checkout has a receiver of notifications set. Needs root.
import { readdirSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";

const machines = ["cp-1", "cp-2", "cp-3"];
const settleMs = 90_000;
const windowMs = 120_000;

const say = (line: string): void => void process.stdout.write(`${line}\n`);
const [checkout] = process.argv.slice(2);
if (checkout === undefined) throw new Error("name the checkout to compare with");
const [other, own] = [new Lab("hollow"), new Lab("hollow")];
other.env["KEELSON_RELEASE"] = resolve(checkout);
const labs = [other, own];
try {
  await Promise.all(labs.map((lab) => lab.act("up", "3", "0")));
  outputOf(await own.keelson("cp-1", "notify", "--webhook", "http://172.30.0.1:9/"), ["notify"]);
  await sleep(settleMs);
  const revisionsBefore = await Promise.all(labs.map(revision));
  const before = await Promise.all(labs.map(cpuMilliseconds));
  await sleep(windowMs);
  const after = await Promise.all(labs.map(cpuMilliseconds));
  const revisions = (await Promise.all(labs.map(revision))).map((now, i) => now - (revisionsBefore[i] ?? NaN));
  const row = (name: string, values: readonly number[]): void =>
    say(`${name.padEnd(28)}${values.map((value) => value.toFixed(0).padStart(10)).join("")}`);
  say(`${`in ${windowMs / 1_000} s`.padEnd(28)}${"other".padStart(10)}${"this".padStart(10)}`);
  for (const name of after[1]?.keys() ?? [])
    row(
      `ms of CPU: ${name}`,
      labs.map((_, i) => (after[i]?.get(name) ?? 0) - (before[i]?.get(name) ?? 0)),
    );
  row("revisions", revisions);
} finally {
  await Promise.all(labs.map((lab) => lab.close()));
}

async function revision(lab: Lab): Promise<number> {
  const list = await lab.kubectl("cp-1", "get", "--raw=/api/v1/namespaces?limit=1");
  return Number((JSON.parse(list) as { metadata: { resourceVersion: string } }).metadata.resourceVersion);
}

/** By process, summed over the machines, and in all. */
async function cpuMilliseconds(lab: Lab): Promise<ReadonlyMap<string, number>> {
  const sums = new Map<string, number>();
  for (const { supervisor, processes } of await Promise.all(machines.map((name) => lab.processes(name))))
    for (const { name, pid } of [{ name: "agent", pid: supervisor }, ...processes]) {
      const ms = readdirSync(`/proc/${pid}/task`)
        .map((thread) => Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8").split(" ")[0]) / 1e6)
        .reduce((sum, one) => sum + one, 0);
      for (const key of ["all", name]) sums.set(key, (sums.get(key) ?? 0) + ms);
    }
  return sums;
}
