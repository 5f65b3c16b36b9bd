// `keelson plan`: shows what would follow from a change, on any Kubernetes cluster. `../plan/` reads the change and writes
// the report.
import { createNodeClock } from "@keelson/adapters/node";
import type { Change, Send } from "@keelson/plan";
import { type Caveat, exitCodeOf, type Gate } from "@keelson/plan/report";
import { withOutputFormat } from "../arguments.ts";
import type { Command } from "../command.ts";
import { historyCommand } from "../history/history-command.ts";
import { planFlags, type PlanRun, usage } from "../plan/flags.ts";
import { isHelmCommand, splitHelmCommand } from "../plan/helm/arguments.ts";

const description = `Copies the cluster's objects into memory, makes the change there, and runs the controllers and the scheduler on the copy.
The cluster gets only reads and dry runs. SELECTOR is a node's name, a zone's name or a label selector of nodes.
After helm come install, upgrade, rollback or uninstall, with the arguments and flags that you would give to helm.
The exit code is 2 for harm that reaches --fail-on and is not accepted, 3 if an essential part could not be simulated or --fail-on unknown is reached,
1 on failure, and otherwise 0.`;

/** Reads the change that the command line describes. */
type ReadChange = (
  run: PlanRun,
  send: Send,
) => Promise<{ readonly change: Change; readonly caveats?: readonly Caveat[] }>;

const kubectlCommand = commandFor(async (run) => ({ change: await (await import("../plan/change.ts")).changeOf(run) }));

export const planCommand: Command = {
  ...kubectlCommand,
  words: ["delete", "drain", "helm", "lose"],
  // For helm, `-f` and `-l` have other meanings.
  isTool: isHelmCommand,
  run: async (argv, context) => {
    if (!isHelmCommand(argv)) return kubectlCommand.run(argv, context);
    const { own, command } = splitHelmCommand(argv, context.env);
    if (command === undefined) {
      context.out(`${kubectlCommand.help}\n`);
      return 0;
    }
    const helmCommand = commandFor(async ({ values, connection }, send) => {
      const { readHelmOperation } = await import("../plan/helm/operation.ts");
      return readHelmOperation(command, {
        send,
        env: context.env,
        namespace: values.namespace ?? connection.namespace,
      });
    });
    const formatted = withOutputFormat(helmCommand.flags, own);
    const out = formatted.isYaml ? (await import("../yaml-output.ts")).asYaml(context.out) : context.out;
    return helmCommand.run(formatted.argv, { ...context, out });
  },
};

function commandFor(readChange: ReadChange): Command {
  return historyCommand({
    name: "plan",
    summary: "show what an apply, a Helm upgrade, a deletion, a drain or a lost zone would do, on any cluster",
    usage,
    description,
    flags: planFlags,
    args: [0, Infinity],
    isReport: true,
    run: async (run) => {
      const { values, connection, output, context } = run;
      const send: Send = (request) => connection.api.request(request);
      const clock = createNodeClock();
      const accepted = await (await import("../plan/accepted.ts")).acceptedBy(values);
      const patient = (await import("@keelson/plan")).withRetries(send, clock);
      const { chartsFrom } = await import("../plan/helm/charts.ts");
      const charts = await chartsFrom(values["chart-source"], { send: patient, env: context.env });
      const { change, caveats } = await readChange(run, patient);
      // This loads a whole control plane.
      const { planChange } = await import("@keelson/plan");
      const report = await planChange(change, {
        send,
        caveats,
        clock,
        accepted,
        charts,
        runs: values.runs || undefined,
      });
      const gate = values["fail-on"] as Gate;
      if (output.isJson || values.output === "json") output.json(report);
      else if (values.output === "markdown")
        context.out(
          (await import("../plan/markdown.ts")).markdownOf(report, {
            gate: values["accept-from"] === undefined ? undefined : gate,
            cluster: output.cluster,
          }),
        );
      else {
        (await import("../plan/text.ts")).printReport(output, report);
        output.nameCluster("out");
      }
      return exitCodeOf(report, gate);
    },
  });
}
