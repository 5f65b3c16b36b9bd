// `keelson test-cluster …`: a throwaway cluster for a test suite in any language.
import { basename } from "node:path";
import { AppError, messageOf } from "@keelson/base";
import { type FlagSpec, flagsHelp, type FlagValues, parseFlags } from "@keelson/process";
import { connectCluster, startCluster, type TestCluster } from "@keelson/test-cluster";
import { historyFileOf, launchHost, startTag } from "@keelson/test-cluster/launch";
import { withLongFlags } from "../arguments.ts";
import type { Command } from "../command.ts";
import { optionFlags, ownerFlags, parseClusterFlags, testClusterServeCommand } from "./test-cluster-serve.ts";
import { execute } from "./tools.ts";

const ownerlessLifetimeMs = 2 * 3_600_000;

const runFlags = {
  ...optionFlags,
  history: {
    kind: "string",
    default: undefined,
    help: "the file for the history of a failed run; by default a new one in $KEELSON_HISTORY_DIR or keelson-history",
  },
} as const satisfies FlagSpec;

const runCommand: Command = {
  name: "test-cluster run",
  summary: "run a command with a throwaway cluster, and save the history if it fails",
  help: `keelson test-cluster run [FLAGS] -- COMMAND [ARGUMENT…]

Starts a test cluster, runs the command with KUBECONFIG set, removes the cluster, and exits with the command's code.

${flagsHelp(runFlags)}`,
  flags: runFlags,
  isTool: (rest) => rest.includes("--") && !rest.slice(0, rest.indexOf("--")).some((word) => /^--?h(elp)?$/.test(word)),
  run: async (argv, context) => {
    const end = argv.includes("--") ? argv.indexOf("--") : argv.length;
    const { values, options, positional } = parseClusterFlags(runFlags, withLongFlags(runFlags, argv.slice(0, end)));
    const [command, ...args] = argv.slice(end + 1);
    if (command === undefined || positional.length > 0)
      throw new AppError("cli.usage", "usage: keelson test-cluster run [FLAGS] -- COMMAND [ARGUMENT…]");
    await using cluster = await startCluster(options);
    const code = await execute(command, args, { ...context.env, KUBECONFIG: cluster.kubeconfig });
    if (code === 0) return 0;
    try {
      const file = values.history ?? historyFileOf(basename(command), cluster.pid);
      const path = await cluster.saveHistory(file, { since: startTag });
      context.err(`The cluster's history is saved. Open it with: keelson dashboard --file ${path}\n`);
    } catch (error) {
      context.problem(`the cluster's history could not be saved: ${messageOf(error)}`);
    }
    return code;
  },
};

const startFlags = { ...optionFlags, ...ownerFlags } as const satisfies FlagSpec;

const startCommand: Command = {
  name: "test-cluster start",
  summary: "start a throwaway cluster in the background, and print the path of its kubeconfig",
  help: `keelson test-cluster start [FLAGS]

export KUBECONFIG=$(keelson test-cluster start --owner $$)

Without --owner and --lifetime, the cluster stops after two hours.

${flagsHelp(startFlags)}`,
  flags: startFlags,
  run: async (argv, context) => {
    const { values, options, positional } = parseClusterFlags(startFlags, argv);
    if (positional.length > 0) throw new AppError("cli.usage", `unexpected argument: ${positional[0]}`);
    const lifetimeMs = values.owner === 0 ? values.lifetime || ownerlessLifetimeMs : values.lifetime;
    const host = await launchHost(options, [`--owner=${values.owner}`, `--lifetime=${lifetimeMs}ms`]);
    context.out(`${host.kubeconfig}\n`);
    return 0;
  },
};

const kubeconfigFlag = {
  kubeconfig: { kind: "string", default: undefined, env: "KUBECONFIG", help: "the test cluster's kubeconfig" },
} as const satisfies FlagSpec;

type Operation<Spec extends FlagSpec> = {
  readonly name: string;
  readonly summary: string;
  /** Its one argument: `NAME`, `[NAME]` or empty. */
  readonly argument: string;
  readonly flags: Spec;
  /** Returns what to print. */
  readonly run: (cluster: TestCluster, argument: string | undefined, values: FlagValues<Spec>) => Promise<string>;
};

/** A command on a running test cluster. */
function operation<const Spec extends FlagSpec>({ summary, argument, ...own }: Operation<Spec>): Command {
  const name = `test-cluster ${own.name}`;
  const flags = { ...own.flags, ...kubeconfigFlag };
  const usage = `keelson ${name} ${argument}`.trim();
  return {
    name,
    summary,
    flags,
    help: `${usage}: ${summary}.\n\n${flagsHelp(flags)}`,
    run: async (argv, { env, out }) => {
      const parsed = parseFlags(flags, { argv, env });
      const [least, most] = [/^\w/.test(argument) ? 1 : 0, argument === "" ? 0 : 1];
      if (!parsed.ok || parsed.positional.length < least || parsed.positional.length > most)
        throw new AppError("cli.usage", [...(parsed.ok ? [] : parsed.problems), `usage: ${usage}`].join("; "));
      const { kubeconfig = "" } = parsed.values as FlagValues<typeof kubeconfigFlag>;
      out(await own.run(connectCluster(kubeconfig), parsed.positional[0], parsed.values));
      return 0;
    },
  };
}

export const testClusterCommands: readonly Command[] = [
  runCommand,
  startCommand,
  testClusterServeCommand,
  operation({
    name: "kubeconfig",
    summary: "print the contents of a test cluster's kubeconfig",
    argument: "",
    flags: {},
    run: async (cluster) => cluster.kubeconfigText,
  }),
  operation({
    name: "tag",
    summary: "name the present state of a test cluster",
    argument: "NAME",
    flags: {},
    run: async (cluster, name = "") => `${name} is revision ${(await cluster.tag(name)).revision}\n`,
  }),
  operation({
    name: "reset",
    summary: "make a test cluster's objects equal to those of a tag, by default of its start",
    argument: "[TAG]",
    flags: {},
    run: async (cluster, tag) => {
      const { revision, writes } = await cluster.reset(tag);
      return `reset at revision ${revision}, with ${writes} ${writes === 1 ? "write" : "writes"}\n`;
    },
  }),
  operation({
    name: "save",
    summary: "save a test cluster's history as a file of keelson export",
    argument: "FILE",
    flags: { since: { kind: "string", default: undefined, help: "a tag or a revision; by default the last reset" } },
    run: async (cluster, file = "", { since }) =>
      `${await cluster.saveHistory(file, since === undefined ? {} : { since })}\n`,
  }),
  operation({
    name: "stop",
    summary: "stop a test cluster, and remove its files",
    argument: "",
    flags: {},
    run: (cluster) => cluster.stop().then(() => ""),
  }),
];
