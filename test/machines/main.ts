// `npm run machines -- up`: three control-plane machines and two workers on this host, with real containers, set up by
// `keelson init` and `keelson join`. `npm run machines` lists the actions.
import { spawn, spawnSync, type SpawnSyncReturns } from "node:child_process";
import { existsSync, openSync } from "node:fs";
import { resolve } from "node:path";
import { enterWorldless, labId, type RealMachine, RealMachines } from "./real-machines.ts";

const [action = "help", ...words] = process.argv.slice(2);
const folder = resolve(process.env["KEELSON_MACHINES"] ?? ".keelson/machines");
const namespace = `keelson-${labId(folder)}`;
/** The CLI as users run it. `KEELSON_RELEASE` selects another checkout, such as that of an earlier release. */
const release = resolve(process.env["KEELSON_RELEASE"] ?? resolve(import.meta.dirname, "../.."));
const keelsonCommand = [process.execPath, resolve(release, "deploy/bootstrap/keelson.cjs")];
const help = `npm run machines -- ACTION:
  up [CONTROL-PLANES WORKERS]   create the machines and a cluster (default: 3 and 2)
  list                          list their names and addresses
  run NAME COMMAND …            run a command on a machine
  keelson NAME ARGS …           run keelson on a machine
  on NAME [OCTET]               create a machine that is in no cluster; OCTET selects its address, above 1000 in a second subnet
  cut NAME                      cut its power
  boot NAME [SECONDS]           power it on again, with its clock off by SECONDS
  start NAME                    start its agent again
  move NAME OCTET               cut its power, and boot it with another address
  unplug NAME, plug NAME        disconnect or reconnect its network
  lose NAME                     remove the machine and its disk
  join NAME BY [OCTET]          join a new machine with a token from machine BY; cp-N becomes a control plane
  down                          remove all machines
With KEELSON_MACHINES_IPV6=1, machines also have IPv6 addresses.
With KEELSON_MACHINES_CPU_SHARES=0, they have no CPU share of their own.`;
const say = (text: string): void => void process.stdout.write(`${text}\n`);

if (enterWorldless(namespace)) await act();

async function act(): Promise<void> {
  const machines = new RealMachines(folder, { hasCpuShares: process.env["KEELSON_MACHINES_CPU_SHARES"] !== "0" });
  const [name = "", ...rest] = words;
  switch (action) {
    case "up":
      return up(machines, Number(name || 3), Number(rest[0] ?? 2));
    case "cut":
      return machines.cut(name);
    case "lose":
      return machines.lose(name);
    case "boot": // with its clock off by this many seconds
      return boot(await machines.on(name), rest[0]);
    case "start":
      return boot(machines.find(name));
    case "join":
      return rejoin(machines, name, rest);
    case "unplug":
    case "plug":
      return machines.cable(name, action === "plug" ? "up" : "down");
    case "move": // the same machine, with another address
      await machines.cut(name);
      return boot(await machines.on(name, Number(rest[0])));
    case "on":
      return void (await machines.on(name, rest[0] === undefined ? undefined : Number(rest[0])));
    case "run":
      process.exitCode = run(machines.find(name), rest, "inherit").status ?? 1;
      return;
    case "keelson":
      process.exitCode = keelson(machines.find(name), rest, "inherit").status ?? 1;
      return;
    case "list":
      return machines.all.forEach((machine) => say(`${machine.name} ${machine.address}`));
    case "down":
      await machines.close();
      spawnSync("ip", ["netns", "delete", namespace]);
      return;
    default:
      say(help);
  }
}

async function up(machines: RealMachines, leaders: number, workers: number): Promise<void> {
  const started = performance.now();
  const names = [
    ...Array.from({ length: leaders }, (_, i) => `cp-${i + 1}`),
    ...Array.from({ length: workers }, (_, i) => `worker-${i + 1}`),
  ];
  for (const name of names) await machines.on(name);
  say(`${names.length} machines are on after ${seconds(started)}`);
  const [first, ...others] = machines.all;
  if (first === undefined) throw new Error("there is no machine");
  const made = keelson(first, ["init", "--json"], "pipe");
  if (made.status !== 0) throw new Error(made.stderr);
  say(`the first has a control plane after ${seconds(started)}`);
  const { join } = JSON.parse(made.stdout) as {
    readonly join: { readonly controlPlane: string; readonly worker: string };
  };
  const joined = await Promise.all(
    others.map((machine) => {
      const line = machine.name.startsWith("cp-") ? join.controlPlane : join.worker;
      return keelsonAsync(machine, line.split(" ").slice(1));
    }),
  );
  const failed = joined.find(({ code }) => code !== 0);
  if (failed !== undefined) throw new Error(failed.text);
  say(`all have joined after ${seconds(started)}`);
  say("npm run machines -- run cp-1 kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes -o wide");
}

/** Starts the agent, as the service does at boot. */
function boot({ name, enter }: RealMachine, clockSeconds?: string): void {
  const [command = "", ...before] = enter;
  const clock = clockSeconds === undefined ? [] : ["faketime", "--exclude-monotonic", "-f", `${clockSeconds}s`];
  const words_ = [...before, ...clock, ...keelsonCommand, "machine", "run"];
  const log = openSync(resolve(folder, name, "var/lib/keelson/logs/supervisor.log"), "a");
  spawn(command, words_, { detached: true, stdio: ["ignore", log, log] }).unref();
}

async function rejoin(machines: RealMachines, name: string, [by = "", place]: readonly string[]): Promise<void> {
  const { enter } = machines.find(by);
  const made = run({ enter }, [...keelsonCommand, "token", "create", "--certificate-key", "new"], "pipe");
  if (made.status !== 0) throw new Error(made.stderr);
  const line = made.stdout.trim().split(" ").slice(1);
  const words_ = name.startsWith("cp-") ? line : line.slice(0, line.indexOf("--certificate-key"));
  const machine = await machines.on(name, place === undefined ? undefined : Number(place));
  const joined = await keelsonAsync(machine, words_);
  if (joined.code !== 0) throw new Error(joined.text);
}

/** A machine that enters a cluster is configured to keep its containers under its own cgroup. */
function commandOn({ name }: RealMachine, args: readonly string[]): readonly string[] {
  const group = `/keelson-lab/${labId(folder)}/${name}`;
  const [first = ""] = args;
  const isNew = !existsSync(resolve(folder, name, "etc/keelson/machine.json"));
  const enters = first === "init" || first === "join" || (first === "restore" && isNew);
  return [...keelsonCommand, ...args, ...(enters ? ["--extra-args", `kubelet.cgroup-root=${group}`] : [])];
}

function keelson(machine: RealMachine, args: readonly string[], stdio: "inherit" | "pipe"): SpawnSyncReturns<string> {
  return run(machine, commandOn(machine, args), stdio);
}

function keelsonAsync(machine: RealMachine, args: readonly string[]): Promise<{ code: number | null; text: string }> {
  const [command = "", ...before] = machine.enter;
  const child = spawn(command, [...before, ...commandOn(machine, args)]);
  let text = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (part: Buffer) => (text += part.toString()));
  return new Promise((done) => child.once("close", (code) => done({ code, text })));
}

function run({ enter }: Pick<RealMachine, "enter">, command: readonly string[], stdio: "inherit" | "pipe") {
  const [program = "", ...before] = enter;
  return spawnSync(program, [...before, ...command], { encoding: "utf8", stdio });
}

function seconds(startedMs: number): string {
  return `${Math.round((performance.now() - startedMs) / 1_000)} s`;
}
