// `keelson init`, and each of its phases alone: `keelson init phase NAME`.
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
import type { Command, CommandContext } from "../../command.ts";

const phaseList = initPhases.map(({ name, help }) => `  ${name.padEnd(20)} ${help}`).join("\n");

export const initCommand: Command = {
  name: "init",
  summary: "make this machine the first of a cluster on several",
  help: `keelson init: make a control plane on this machine, and say what to type on the others.

Phases, each also alone with keelson init phase NAME:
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
    const skipped = values["skip-phases"].filter((name) => !initPhases.some((phase) => phase.name === name));
    for (const name of skipped) context.err(`--skip-phases: there is no phase ${name}, so it has no effect\n`);
    const phases = chosen.map((name) => phaseOf(name)).filter(({ name }) => !values["skip-phases"].includes(name));
    if (values["dry-run"]) return dryRun(phases, request, context);
    if (isPhase) {
      for (const phase of phases) await phase.run(request);
      return 0;
    }
    await initCluster(request, phases);
    const join = joinLines(files, request.settings, request.token, request.certificateKey);
    const kubeconfig = files.kubeconfig("admin");
    context.out(values.json ? `${JSON.stringify({ kubeconfig, join }, null, 2)}\n` : welcome(kubeconfig, join));
    return 0;
  },
};

function phaseOf(name: string): (typeof initPhases)[number] {
  const found = initPhases.find((phase) => phase.name === name);
  if (found !== undefined) return found;
  throw new AppError(
    "cli.usage",
    `there is no phase ${name}; there are ${initPhases.map((one) => one.name).join(", ")}`,
  );
}

/** The checks run; everything else is only said. */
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
The cluster has its first machine.

  export KUBECONFIG=${kubeconfig}
  kubectl get nodes

For each further control-plane machine, there (three keep working when one is lost; good for two hours):

  ${join.controlPlane}

For each worker:

  ${join.worker}
`;
}
