// `keelson init`, and `keelson init phase NAME` to run a single phase.
import { AppError } from "@keelson/base";
import {
  initCluster,
  initFlags,
  initPhases,
  type InitRequest,
  initRequest,
  joinLines,
  machineFiles,
  readRequest,
} from "@keelson/machine";
import { flagsHelp } from "@keelson/process";
import { backupAdvice } from "../../backup-advice.ts";
import type { Command, CommandContext } from "../../command.ts";

const phaseNames = initPhases.map(({ name }) => name).join(", ");
const phaseList = initPhases.map(({ name, help }) => `  ${name.padEnd(20)} ${help}`).join("\n");

export const initCommand: Command = {
  name: "init",
  summary: "create a multi-machine cluster, with this machine as its first control plane",
  help: `keelson init: set up the first control plane on this machine, and print the join commands for the other machines.

Phases (run a single one with keelson init phase NAME):
${phaseList}

${flagsHelp(initFlags)}`,
  flags: initFlags,
  run: async (argv, context) => {
    const isPhase = argv[0] === "phase";
    const { values, positional, warnings } = readRequest(initFlags, isPhase ? argv.slice(1) : argv, context.env);
    for (const warning of warnings) context.err(`${warning}\n`);
    const say = (phase: string, text: string): void => {
      if (!values.json) context.out(`[${phase}] ${text}\n`);
    };
    const files = machineFiles(values.root);
    const request = initRequest(values, files, say);
    const chosen = isPhase ? positional : initPhases.map(({ name }) => name);
    if (!isPhase && positional.length > 0) throw new AppError("cli.usage", `init takes no arguments: ${positional[0]}`);
    if (chosen.length === 0) throw new AppError("cli.usage", `name a phase: ${phaseNames}`);
    const skipped = values["skip-phases"].map(phaseOf);
    const phases = chosen.map(phaseOf).filter((phase) => !skipped.includes(phase));
    if (values["dry-run"]) return dryRun(phases, request, context);
    if (isPhase) {
      for (const phase of phases) await phase.run(request);
      return 0;
    }
    await initCluster(request, phases);
    const join = joinLines(files, request.settings, request.token, request.certificateKey);
    const kubeconfig = files.kubeconfig("admin");
    const backups = backupAdvice(files);
    if (values.json) context.out(`${JSON.stringify({ kubeconfig, join, backups }, null, 2)}\n`);
    else context.out(`${welcome(kubeconfig, join)}\n${backups.advice}\n`);
    return 0;
  },
};

function phaseOf(name: string): (typeof initPhases)[number] {
  const found = initPhases.find((phase) => phase.name === name);
  if (found !== undefined) return found;
  const advice = name.startsWith("addon") ? ". --disable leaves out an add-on" : "";
  throw new AppError("cli.usage", `there is no phase ${name}; there are ${phaseNames}${advice}`);
}

/** Runs the preflight checks, and only prints the other phases. */
async function dryRun(
  phases: readonly (typeof initPhases)[number][],
  request: InitRequest,
  context: CommandContext,
): Promise<number> {
  for (const phase of phases) {
    if (phase.name === "preflight") await phase.run(request);
    else context.out(`[${phase.name}] would ${phase.help}\n`);
  }
  context.out(`${JSON.stringify(request.settings, null, 2)}\n`);
  return 0;
}

function welcome(kubeconfig: string, join: { readonly controlPlane: string; readonly worker: string }): string {
  return `
The first control plane is ready. To use the cluster:

  export KUBECONFIG=${kubeconfig}
  kubectl get nodes

To add a control plane, run this on the new machine within two hours (three control planes tolerate the loss of one):

  ${join.controlPlane}

With --store-only, it makes a small machine the third store member beside two control planes.

To add a worker, run this on the new machine:

  ${join.worker}
`;
}
