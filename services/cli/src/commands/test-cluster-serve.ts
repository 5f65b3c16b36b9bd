// `keelson test-cluster serve`: holds a test cluster in this process. The other ways to start one run this command.
import { once } from "node:events";
import { enableCompileCache, flushCompileCache } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";
import { type FlagSpec, flagsHelp, type FlagValues, parseFlags } from "@keelson/process";
import { compileCache, isAlive } from "@keelson/supervisor";
import type { ClusterOptions } from "@keelson/test-cluster";
import type { Command } from "../command.ts";

export const optionFlags = {
  controllers: { kind: "bool", default: true, help: "run the controllers, the scheduler and the simulated nodes" },
  nodes: { kind: "int", default: 1, help: "the number of simulated nodes; none without controllers" },
  "apiserver-arg": {
    kind: "string",
    default: undefined,
    help: "a flag for the API server, as --apiserver-arg=--name=value; may be repeated",
  },
} as const satisfies FlagSpec;

export const ownerFlags = {
  owner: { kind: "int", default: 0, min: 0, help: "stop when the process with this ID ends; in a shell, $$" },
  lifetime: { kind: "duration", default: 0, help: "stop after this time" },
} as const satisfies FlagSpec;

const flags = { ...optionFlags, ...ownerFlags } as const satisfies FlagSpec;
const ownerPollMs = 200;
const argumentPrefix = "--apiserver-arg=";

export const testClusterServeCommand: Command = {
  name: "test-cluster serve",
  summary: "hold a test cluster in the foreground, until standard input closes",
  help: `keelson test-cluster serve [FLAGS]

Prints one line of JSON when the cluster is ready: kubeconfig, server, pid and logFile. It removes the cluster at a signal,
and when its standard input closes. With --owner or --lifetime it does not read its standard input.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const { values, options, positional } = parseClusterFlags(flags, argv);
    if (positional.length > 0) throw new AppError("cli.usage", `unexpected argument: ${positional[0]}`);
    if (values.owner !== 0 && !isAlive(values.owner))
      throw new AppError("cli.usage", `--owner: there is no process ${values.owner}`);
    enableCompileCache(compileCache);
    const unwanted = whenUnwanted(values);
    const { runCluster } = await import("@keelson/test-cluster/host");
    await runCluster(options, {
      unwanted,
      onReady: ({ kubeconfig, server, pid, logFile }, warnings) => {
        context.out(`${JSON.stringify({ kubeconfig, server, pid, logFile, warnings })}\n`);
        flushCompileCache();
      },
    });
    return 0;
  },
};

/** Throws AppError `cli.usage`. */
export function parseClusterFlags<const Spec extends FlagSpec & typeof optionFlags>(
  spec: Spec,
  argv: readonly string[],
) {
  const parsed = parseFlags(spec, { argv });
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  const values = parsed.values as FlagValues<typeof optionFlags>;
  // Not a list flag, which would split a value at its commas.
  const own = argv.includes("--") ? argv.slice(0, argv.indexOf("--")) : argv;
  const options: ClusterOptions = {
    controllers: values.controllers,
    nodes: parsed.given.has("nodes") ? values.nodes : undefined,
    apiserverArgs: own
      .filter((word) => word.startsWith(argumentPrefix))
      .map((word) => word.slice(argumentPrefix.length)),
  };
  return { ...parsed, options };
}

async function whenUnwanted({ owner, lifetime }: FlagValues<typeof ownerFlags>): Promise<void> {
  // The handlers stay, so that a second signal does not cut the removal short.
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"].map(
    (signal) => new Promise((resolve) => process.on(signal, resolve)),
  );
  const endMs = lifetime === 0 ? Infinity : performance.now() + lifetime;
  const expired = async (): Promise<void> => {
    while (performance.now() < endMs && (owner === 0 || isAlive(owner))) await sleep(ownerPollMs);
  };
  const closed = (): Promise<unknown> => once(process.stdin.resume(), "end").catch(() => "a broken pipe is closed too");
  await Promise.race([...signals, owner === 0 && lifetime === 0 ? closed() : expired()]);
}
