// What the history commands share: their common flags, how they find the cluster, and how they name an object.
import { backupSourceFlags } from "@keelson/backup";
import { AppError } from "@keelson/base";
import { hasStatus, type Query } from "@keelson/control";
import { type FlagSpec, flagsHelp, type FlagValues, parseFlags } from "@keelson/process";
import { rejectEmptyFlags, withLongFlags, withWholeTimes } from "../arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { recordedClusterName } from "./cluster-name.ts";
import { Connection } from "./connection.ts";
import { requireKnown } from "./known-names.ts";
import { clusterNameOf, followUserKubeconfig } from "./kubeconfig.ts";
import { Output, printable } from "./output.ts";

export const clusterFlags = {
  "data-dir": { kind: "string", default: undefined, help: "use the admin kubeconfig of this data directory" },
  kubeconfig: {
    kind: "string",
    default: undefined,
    help: "kubeconfig file; by default kubectl's, and if kubectl has none, the default data directory's",
  },
  context: { kind: "string", default: undefined, help: "the kubeconfig's context to use" },
  as: { kind: "string", default: undefined, help: "impersonate this user" },
  json: { kind: "bool", default: false, help: "print JSON (-o json); -o yaml prints YAML" },
  color: { kind: "string", default: "auto", oneOf: ["auto", "always", "never"], help: "when to use colour" },
} as const satisfies FlagSpec;

export const backupFlags = {
  backup: {
    kind: "string",
    default: undefined,
    help: "read a backup instead of a cluster: a file, a directory or s3://BUCKET/PREFIX",
  },
  timeline: {
    kind: "string",
    default: undefined,
    help: "with --backup: the timeline, as keelson backup list shows it (default: the latest)",
  },
  ...backupSourceFlags,
} as const satisfies FlagSpec;

export const recordingFlags = {
  recording: {
    kind: "string",
    default: undefined,
    help: "use the history of keelson record: its directory, or the URL at which it is shared",
  },
  "recording-ca-file": { kind: "string", default: undefined, help: "file with the CA of a shared recording" },
} as const satisfies FlagSpec;

/** What a command that only reads can open instead of a cluster. */
export const fileFlag = {
  ...backupFlags,
  ...recordingFlags,
  file: { kind: "string", default: undefined, help: "read a file of keelson export instead of a cluster" },
} as const satisfies FlagSpec;

export const namespaceFlag = {
  namespace: {
    kind: "string",
    default: undefined,
    help: "the namespace (-n); for an object, by default the context's",
  },
} as const satisfies FlagSpec;

export const scopeFlags = {
  ...namespaceFlag,
  "all-namespaces": {
    kind: "bool",
    default: false,
    help: "all namespaces (-A); the default unless an object is named",
  },
} as const satisfies FlagSpec;

export const secretsFlag = {
  "show-secrets": { kind: "bool", default: false, help: "include the values of Secrets that you may list" },
} as const satisfies FlagSpec;

export type Run<Spec extends FlagSpec> = {
  readonly values: FlagValues<Spec & typeof clusterFlags>;
  readonly args: readonly string[];
  readonly connection: Connection;
  readonly output: Output;
  readonly context: CommandContext;
};

export type HistoryCommand<Spec extends FlagSpec> = {
  readonly name: string;
  readonly summary: string;
  /** The arguments, as in `KIND/NAME [FIELD]`. */
  readonly usage: string;
  readonly description: string;
  readonly flags: Spec;
  /** The fewest and the most arguments. */
  readonly args: readonly [number, number];
  /** Set if the text is a report for people, which names the cluster itself. Otherwise stderr does, since scripts parse stdout. */
  readonly isReport?: boolean;
  readonly run: (run: Run<Spec>) => Promise<number>;
  /** Runs first, and returns undefined if the command line needs a connection. */
  readonly runOffline?: (run: Omit<Run<Spec>, "connection">) => Promise<number | undefined>;
};

export function historyCommand<const Spec extends FlagSpec>(command: HistoryCommand<Spec>): Command {
  const { name, summary, usage } = command;
  const flags = { ...command.flags, ...clusterFlags };
  return {
    name,
    summary,
    flags,
    help: `keelson ${name} ${usage}\n\n${command.description}\n\n${flagsHelp(flags)}`,
    run: async (argv, context) => {
      const parsed = parseFlags(flags, { argv: withLongFlags(flags, withWholeTimes(argv)) });
      const [least, most] = command.args;
      if (!parsed.ok || parsed.positional.length < least || parsed.positional.length > most)
        throw new AppError(
          "cli.usage",
          [...(parsed.ok ? [] : parsed.problems), `usage: keelson ${name} ${usage}`].join("; "),
        );
      rejectEmptyFlags(parsed);
      const common = parsed.values as FlagValues<typeof clusterFlags>;
      const output = new Output(context, common);
      const run = { values: parsed.values, args: parsed.positional, output, context };
      const code = await command.runOffline?.(run);
      if (code !== undefined) return code;
      const connection = await connect(common, name, { context, output });
      try {
        if (!output.isJson && command.isReport !== true) output.nameCluster("err");
        return await command.run({ ...run, connection });
      } catch (error) {
        output.nameCluster("err");
        if (hasStatus(error, 404))
          await requireKnown(connection, namedIn(parsed.positional, parsed.values, connection));
        throw error;
      } finally {
        await connection.close();
      }
    },
  };
}

/** The object at the start of the arguments, if there is one. */
function namedIn(args: readonly string[], values: Readonly<Record<string, unknown>>, connection: Connection): Query {
  const { namespace } = values;
  const { object } = takeObject(args);
  if (!object.includes("/")) return {};
  return { object, namespace: typeof namespace === "string" ? namespace : connection.namespace };
}

export type ClusterChoice = Partial<FlagValues<typeof clusterFlags & typeof fileFlag>>;

/** Where a command writes. */
export type Streams = { readonly context: CommandContext; readonly output: Output };

/** Connects to what the flags name, and sets the cluster of `output`. If that fails, it has named the cluster on stderr. */
export async function connect(values: ClusterChoice, name: string, streams: Streams): Promise<Connection> {
  try {
    return await openConnection(values, name, streams);
  } catch (error) {
    streams.output.nameCluster("err");
    throw error;
  }
}

async function openConnection(values: ClusterChoice, name: string, streams: Streams): Promise<Connection> {
  const { context: command, output } = streams;
  const { file, backup, kubeconfig, context, as } = values;
  const [dataDir, { env }] = [values["data-dir"], command];
  const stray = (Object.keys(backupFlags) as (keyof typeof backupFlags)[]).find((flag) => values[flag] !== undefined);
  if (backup === undefined && stray !== undefined) throw new AppError("cli.usage", `--${stray} needs --backup`);
  if (file !== undefined && backup !== undefined)
    throw new AppError("cli.usage", "--file and --backup each name a history; give one of them");
  const location = file ?? backup;
  const { recording, "recording-ca-file": caFile } = values;
  if (recording === undefined && caFile !== undefined)
    throw new AppError("cli.usage", "--recording-ca-file needs --recording");
  if (recording !== undefined) {
    if (location !== undefined || as !== undefined)
      throw new AppError("cli.usage", "--recording cannot be combined with --file, --backup or --as");
    const { connectToLiveRecording, namesCluster } = await import("../recording/connect.ts");
    const choice = { location: recording, caFile, dataDir, kubeconfig, context };
    // `why` reads the logs and the present from the cluster, if one is named.
    const usesCluster = name === "undo" || (name === "why" && namesCluster(choice));
    const connection = await connectToLiveRecording(choice, {
      command: `keelson ${name}`,
      usesCluster,
      context: command,
    });
    if (connection.recording !== undefined) output.setCluster(recordedClusterName(connection.recording, recording));
    return connection;
  }
  if (location === undefined) {
    output.setCluster(clusterNameOf({ dataDir, kubeconfig, context }, env));
    return new Connection(await followUserKubeconfig({ dataDir, kubeconfig, context }, env), {
      command: `keelson ${name}`,
      as,
      onNotice: (message) => command.err(`${printable(message)}\n`),
    });
  }
  if ([dataDir, kubeconfig, context, as].some((value) => value !== undefined)) {
    const flag = file === undefined ? "--backup" : "--file";
    throw new AppError("cli.usage", `${flag} cannot be combined with --data-dir, --kubeconfig, --context or --as`);
  }
  // These load a whole API server.
  if (file === undefined) {
    const { connectToBackup } = await import("./backup-connection.ts");
    return connectToBackup({ location, values: values as FlagValues<typeof backupFlags>, env }, command);
  }
  const [{ connectToRecording }, { readExport }] = await Promise.all([
    import("./recorded-connection.ts"),
    import("./export-file.ts"),
  ]);
  return connectToRecording(await readExport(file));
}

/** Takes `KIND/NAME` or `KIND NAME` from the start of the arguments, or a revision as `1470` or `#1470`. */
export function takeObject(args: readonly string[]): { readonly object: string; readonly rest: readonly string[] } {
  const [first = "", second] = args;
  if (/^[#~]?\d+$/.test(first)) return { object: first.replace(/^\D/, ""), rest: args.slice(1) };
  const isSplit = !first.includes("/") && second !== undefined;
  return { object: isSplit ? `${first}/${second}` : first, rest: args.slice(isSplit ? 2 : 1) };
}

/** Like `takeObject`, for a command that takes nothing after the object. */
export function onlyObject(args: readonly string[]): string {
  const { object, rest } = takeObject(args);
  if (rest.length > 0) throw new AppError("cli.usage", `unexpected argument: ${rest.join(" ")}; name one object`);
  return object;
}

/** A named object is in the context's namespace by default. Anything wider covers all namespaces. */
export function scopeOf(
  connection: Pick<Connection, "namespace">,
  object: string,
  flags: { readonly namespace: string | undefined; readonly "all-namespaces"?: boolean },
): Query {
  const isNamed = object.includes("/");
  if (flags["all-namespaces"] === true && (isNamed || flags.namespace !== undefined))
    throw new AppError("cli.usage", "--all-namespaces cannot be combined with --namespace or an object's name");
  return { object, namespace: flags.namespace ?? (isNamed ? connection.namespace : undefined) };
}
