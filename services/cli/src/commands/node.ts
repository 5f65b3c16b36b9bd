// `keelson node …`: lists the nodes of a local cluster, powers them on and off, destroys them, and opens a shell on one.
import { spawn } from "node:child_process";
import { resolve } from "node:path";
import { AppError } from "@keelson/base";
import { askControl, type ClusterReport, layoutOf, type NodeReport } from "@keelson/supervisor";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import type { Command } from "../command.ts";
import { requireConfirmation } from "../history/confirm.ts";
import { table } from "../render.ts";
import { dataDirFlag, forceFlag } from "./running.ts";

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

const start: Command = {
  name: "node start",
  summary: "power on a node of a local cluster",
  help: `keelson node start NAME: power on a node of a local cluster.\n\n${flagsHelp(dataDirFlag)}`,
  flags: dataDirFlag,
  run: async (argv) => {
    const { dataDir, words } = read(argv, 1);
    await askControl(layoutOf(dataDir).controlSocket, "POST", `/node-start/${words[0]}`);
    return 0;
  },
};

const stopFlags = { ...dataDirFlag, ...forceFlag };

const stop: Command = {
  name: "node stop",
  summary: "shut down a node of a local cluster, or cut its power",
  help: `keelson node stop NAME: stop the pods of a local cluster's node, and power it off. --force is a power cut.\n\n${flagsHelp(stopFlags)}`,
  flags: stopFlags,
  run: async (argv) => {
    const { dataDir, words, values } = read(argv, 1, stopFlags);
    await askControl(
      layoutOf(dataDir).controlSocket,
      "POST",
      `/node-${values.force === true ? "kill" : "stop"}/${words[0]}`,
    );
    return 0;
  },
};

const destroyFlags = {
  ...dataDirFlag,
  yes: { kind: "bool", default: false, help: "do not ask" },
} as const satisfies FlagSpec;

const destroy: Command = {
  name: "node destroy",
  summary: "power off a node of a local cluster and erase its disk",
  help: `keelson node destroy NAME: power off a node of a local cluster, and delete its images, volumes and logs. With --cloud-provider local,
its Node is then deleted. keelson node start, or the next keelson up, creates it again.

${flagsHelp(destroyFlags)}`,
  flags: destroyFlags,
  run: async (argv, context) => {
    const { dataDir, words, values } = read(argv, 1, destroyFlags);
    const hasDisk = (await nodes(dataDir)).some(({ name, runtime }) => name === words[0] && runtime !== "hollow");
    const question = `Erase the disk of ${words[0]} in ${dataDir}, with the data of its volumes?`;
    if (hasDisk && values.yes !== true) await requireConfirmation(context, { question, flag: "--yes" });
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

export const nodeCommands: readonly Command[] = [list, start, stop, destroy, shell];

async function nodes(dataDir: string): Promise<readonly NodeReport[]> {
  return ((await askControl(layoutOf(dataDir).controlSocket, "GET", "/cluster")) as ClusterReport).nodes;
}

type Arguments = {
  readonly dataDir: string;
  readonly words: readonly string[];
  readonly values: { readonly "data-dir": string; readonly force?: boolean; readonly yes?: boolean };
};

function read(argv: readonly string[], count: number, flags = dataDirFlag): Arguments {
  const parsed = parseFlags(flags, { argv });
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  if (parsed.positional.length !== count)
    throw new AppError("cli.usage", count === 0 ? "no arguments expected" : "one node name expected");
  return { dataDir: resolve(parsed.values["data-dir"]), words: parsed.positional, values: parsed.values };
}
