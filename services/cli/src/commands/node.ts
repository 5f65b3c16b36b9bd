// `keelson node …`: lists the nodes of a local cluster, powers them on and off, destroys them, and opens a shell on one.
import { spawn } from "node:child_process";
import { resolve } from "node:path";
import { AppError } from "@keelson/base";
import { askControl, type ClusterReport, layoutOf, type NodeReport } from "@keelson/supervisor";
import { flagsHelp, parseFlags } from "@keelson/process";
import type { Command } from "../command.ts";
import { table } from "../render.ts";
import { dataDirFlag } from "./running.ts";

const list: Command = {
  name: "node list",
  summary: "list the nodes of a local cluster",
  help: `keelson node list: show the name, state, runtime and address of each node of a local cluster.\n\n${flagsHelp(dataDirFlag)}`,
  flags: dataDirFlag,
  run: async (argv, context) => {
    const { dataDir } = read(argv, 0);
    const rows = (await nodes(dataDir)).map(({ name, on, ready, runtime, address }) => [
      name,
      on ? (ready ? "ready" : "starting") : "stopped",
      runtime,
      address ?? "-",
    ]);
    context.out(`${table([["NAME", "STATE", "RUNTIME", "ADDRESS"], ...rows])}\n`);
    return 0;
  },
};

const switches = (["start", "stop"] as const).map((action): Command => ({
  name: `node ${action}`,
  summary:
    action === "start"
      ? "power on a node of a local cluster"
      : "power off a node of a local cluster, killing everything on it",
  help: `keelson node ${action} NAME: power ${action === "start" ? "on" : "off"} a node of a local cluster.\n\n${flagsHelp(dataDirFlag)}`,
  flags: dataDirFlag,
  run: async (argv) => {
    const { dataDir, words } = read(argv, 1);
    await askControl(layoutOf(dataDir).controlSocket, "POST", `/node-${action}/${words[0]}`);
    return 0;
  },
}));

const destroy: Command = {
  name: "node destroy",
  summary: "power off a node of a local cluster and erase its disk",
  help: `keelson node destroy NAME: power off a node of a local cluster, and delete its images, volumes and logs. With --cloud-provider local,
its Node is then deleted. keelson node start, or the next keelson up, creates it again.

${flagsHelp(dataDirFlag)}`,
  flags: dataDirFlag,
  run: async (argv) => {
    const { dataDir, words } = read(argv, 1);
    await askControl(layoutOf(dataDir).controlSocket, "POST", `/node-destroy/${words[0]}`);
    return 0;
  },
};

const shell: Command = {
  name: "node shell",
  summary: "open a shell on a node, or run a command there",
  help: `keelson node shell [--data-dir DIR] NAME [COMMAND…]: open a shell or run a command with the node's network, mounts and host name.\n\n${flagsHelp(dataDirFlag)}`,
  flags: dataDirFlag,
  isTool: (rest) => rest.filter((word) => !word.startsWith("-")).length > 1,
  run: async (argv, context) => {
    const isFlag = argv[0]?.startsWith("--data-dir") === true;
    const end = isFlag ? (argv[0]?.includes("=") === true ? 1 : 2) : 0;
    const { dataDir } = read(argv.slice(0, end), 0);
    const [name, ...command] = argv.slice(end).filter((word, i) => !(i === 1 && word === "--"));
    const node = (await nodes(dataDir)).find((candidate) => candidate.name === name);
    if (node === undefined) throw new AppError("cli.usage", `no node named ${name ?? ""}; see keelson node list`);
    const [program, ...entry] = node.enter;
    if (program === undefined || !node.on)
      throw new AppError("cli.no-shell", `${node.name} is ${node.on ? "simulated, so it has no shell" : "off"}`);
    const words = [...entry, ...(command.length === 0 ? [context.env["SHELL"] ?? "sh"] : command)];
    return await new Promise((done, reject) => {
      process.on("SIGINT", () => undefined);
      const child = spawn(program, words, { stdio: "inherit" });
      child.once("error", reject);
      child.once("exit", (code) => done(code ?? 1));
    });
  },
};

export const nodeCommands: readonly Command[] = [list, ...switches, destroy, shell];

async function nodes(dataDir: string): Promise<readonly NodeReport[]> {
  return ((await askControl(layoutOf(dataDir).controlSocket, "GET", "/cluster")) as ClusterReport).nodes;
}

function read(argv: readonly string[], count: number): { dataDir: string; words: readonly string[] } {
  const parsed = parseFlags(dataDirFlag, { argv });
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  if (parsed.positional.length !== count)
    throw new AppError("cli.usage", count === 0 ? "no arguments expected" : "one node name expected");
  return { dataDir: resolve(parsed.values["data-dir"]), words: parsed.positional };
}
