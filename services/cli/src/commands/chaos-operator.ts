// `keelson chaos operator`: tests an operator under faults. The work is done by @keelson/operator-chaos.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { makeIgnoredDirectory } from "@keelson/adapters/ignored-directory";
import { AppError, messageOf } from "@keelson/base";
import type * as Chaos from "@keelson/operator-chaos";
import { type FlagSpec, flagsHelp, type FlagValues, parseFlags } from "@keelson/process";
import type { Command, CommandContext } from "../command.ts";
import { Output, printable } from "../history/output.ts";

const flags = {
  scenario: { kind: "string", default: undefined, help: "a YAML file with the setup and the steps, or a program" },
  seeds: {
    kind: "int",
    default: 0,
    min: 0,
    max: 100_000,
    help: "how many seeds; 0 means enough for every single fault, and 25 more",
  },
  seed: { kind: "int", default: 1, min: 1, max: 1_000_000_000, help: "the first seed" },
  kinds: {
    kind: "list",
    default: [],
    help: "only these faults: kill, stale, lag, skip, lost-response, conflict, store-leader",
  },
  faults: { kind: "list", default: [], help: "in place of seeds, inject exactly these, as a finding prints them" },
  ignore: {
    kind: "list",
    default: [],
    help: "differences that are expected, as RESOURCE[/NAME][:FIELD] with * for any text",
  },
  "keep-going": { kind: "bool", default: false, help: "go on after the first finding" },
  workers: { kind: "int", default: 1, min: 1, max: 32, help: "clusters and operators that run at once" },
  settle: { kind: "duration", default: 500, help: "the quiet after which an undisturbed step has ended" },
  // kopf repeats a failed handler after 60 s.
  patience: { kind: "duration", default: 90_000, help: "the quiet that a difference must outlast" },
  nodes: { kind: "int", default: 1, min: 0, max: 100, help: "simulated nodes" },
  "webhook-port": {
    kind: "int",
    default: 9443,
    min: 1,
    max: 65_500,
    help: "where the operator serves webhooks; each further worker uses the next port",
  },
  "report-dir": {
    kind: "string",
    default: "keelson-chaos",
    help: "where the history and the log of each finding are saved",
  },
  json: { kind: "bool", default: false, help: "print JSON" },
} as const satisfies FlagSpec;

type Values = FlagValues<typeof flags>;

/** These choose the faults, so the command that repeats a finding leaves them out. */
const searchFlags = /^--(?:seeds?|kinds|faults|keep-going|workers|json)(?:=|$)/;

const exitCodes = { same: 0, differs: 1, noVerdict: 2, interrupted: 130 } as const;

export const chaosOperatorCommand: Command = {
  name: "chaos operator",
  summary: "test an operator under crashes, stale reads and lost responses",
  help: `keelson chaos operator --scenario FILE [FLAGS] -- COMMAND [ARGUMENTS]

Runs COMMAND with the KUBECONFIG of a temporary cluster and takes the scenario's steps: first undisturbed, then with faults.
It reports the fewest faults after which the objects stay different.
The exit code is 0 if there is no difference, 1 if there is one, and 2 if the test could not be made.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const interruption = new AbortController();
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => interruption.abort());
    try {
      return await run(argv, context, interruption.signal);
    } catch (error) {
      if (interruption.signal.aborted) return exitCodes.interrupted;
      const [first = "", ...rest] = (
        error instanceof AppError || !(error instanceof Error) ? messageOf(error) : `${error.stack}`
      ).split("\n");
      context.problem([first, ...rest].map(printable).join("\n"));
      return exitCodes.noVerdict;
    }
  },
};

async function run(argv: readonly string[], context: CommandContext, signal: AbortSignal): Promise<number> {
  const end = argv.includes("--") ? argv.indexOf("--") : argv.length;
  const [own, command] = [argv.slice(0, end), argv.slice(end + 1)];
  const parsed = parseFlags(flags, { argv: own });
  if (!parsed.ok) throw usage(parsed.problems.join("; "));
  if (parsed.positional.length > 0 || (command[0] ?? "") === "") throw usage("put the operator's command after --");
  const { values, given } = parsed;
  if (values.scenario === undefined) throw usage("--scenario is required");
  if (values.settle <= 0 || values.patience < values.settle)
    throw usage("--settle must be positive, and at most --patience");
  const excluded = ["seed", "seeds", "kinds"].find((name) => given.has("faults") && given.has(name));
  if (excluded !== undefined) throw usage(`--faults and --${excluded} exclude each other`);

  const chaos = await import("@keelson/operator-chaos");
  const scenario = await chaos.loadScenario(values.scenario);
  const kept = own.filter((word) => !searchFlags.test(word));
  const commandFor = (faults: string): readonly string[] => [
    "keelson",
    "chaos",
    "operator",
    ...kept,
    `--faults=${faults}`,
    "--",
    ...command,
  ];
  const report = { scenario, patienceMs: values.patience, commandFor };
  const directories: string[] = [];
  const result = await chaos.testOperator({
    ...choicesOf(chaos, values, scenario.steps.length),
    command,
    scenario,
    signal,
    env: context.env,
    workers: values.workers,
    nodes: values.nodes,
    webhookPort: values["webhook-port"],
    settleMs: values.settle,
    patienceMs: values.patience,
    keepsGoing: values["keep-going"],
    directoryOf: (number) => (directories[number - 1] ??= newDirectory(values["report-dir"])),
    onProgress: (text) => context.err(`${printable(text)}\n`),
    onFinding: (finding) => {
      // Saved at once, because a CI job that runs out of time may be killed without warning.
      const file = join(dirname(finding.files.log), "report.txt");
      writeFileSync(file, `${chaos.findingLines(finding, report).map(printable).join("\n")}\n`);
      context.err(`confirmed; the report is in ${printable(file)}\n`);
    },
  });
  // Saved for a difference that the last test explained, or that was still being tested.
  for (const unused of directories.slice(result.findings.length)) rmSync(unused, { recursive: true });

  const output = new Output(context, { json: values.json, color: "never" });
  if (values.json) output.json(chaos.reportJson(result, report));
  else for (const line of chaos.reportLines(result, report)) output.line(line);
  if (signal.aborted) return exitCodes.interrupted;
  if (result.findings.length > 0) return exitCodes.differs;
  return Object.keys(result.injected).length > 0 ? exitCodes.same : exitCodes.noVerdict;
}

function choicesOf(
  chaos: typeof Chaos,
  values: Values,
  lastStep: number,
): Pick<Chaos.OperatorTest, "firstSeed" | "seeds" | "classes" | "faults" | "isIgnored"> {
  const reject = (problem: string): never => {
    throw usage(problem);
  };
  const classes = values.kinds.map(
    (word) =>
      chaos.faultClasses.find((name) => name === word.toLowerCase()) ??
      reject(`--kinds has no ${word}; there are ${chaos.faultClasses.join(", ")}`),
  );
  const faults = values.faults.map((text) => {
    const fault =
      chaos.parseFault(text) ?? reject(`${text} is not a fault such as kill:1:create:secrets:1 or skip:2-3:pods`);
    return ("write" in fault ? fault.write.step : fault.to) <= lastStep
      ? fault
      : reject(`${text} is after the last step`);
  });
  const rules = values.ignore.map(
    (text) => chaos.parseIgnoreRule(text) ?? reject(`--ignore ${text} is not RESOURCE[/NAME][:FIELD]`),
  );
  return {
    firstSeed: values.seed,
    seeds: values.seeds === 0 ? undefined : values.seeds,
    classes: classes.length === 0 ? chaos.faultClasses : classes,
    faults: faults.length === 0 ? undefined : faults,
    isIgnored: (difference) => rules.some((rule) => rule(difference)),
  };
}

/** Never that of an earlier finding. */
function newDirectory(parent: string): string {
  makeIgnoredDirectory(parent, { mode: 0o777 });
  const directory = mkdtempSync(join(parent, "finding-"));
  makeIgnoredDirectory(directory, { ownNames: [] }); // the parent may be the user's
  return directory;
}

function usage(problem: string): AppError {
  return new AppError("cli.usage", `${problem}. See keelson chaos operator --help`);
}
