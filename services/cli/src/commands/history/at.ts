// `keelson at WHEN …`: runs kubectl against a past state of the cluster, or serves that state to any tool.
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "@keelson/base";
import type { Change, StoredObject } from "@keelson/history";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import { rejectEmptyFlags, withWholeTimes } from "../../arguments.ts";
import type { Command } from "../../command.ts";
import type { Connection } from "../../history/connection.ts";
import { clusterFlags, connect, fileFlag } from "../../history/history-command.ts";
import { Output } from "../../history/output.ts";
import { printLimits } from "../../history/recording-limits.ts";
import { servePast } from "../../past/past-server.ts";
import { execute } from "../tools.ts";

const flags = {
  ...clusterFlags,
  ...fileFlag,
  serve: {
    kind: "bool",
    default: false,
    help: "serve the past state on loopback until Ctrl-C, and print its kubeconfig",
  },
  port: { kind: "int", default: 0, min: 0, max: 65_535, help: "the port for --serve; 0 picks a free one" },
} as const satisfies FlagSpec;

const usage = "keelson at [FLAGS] WHEN KUBECTL-ARGS… | keelson at WHEN --serve";

export const atCommand: Command = {
  name: "at",
  summary: "run kubectl against a past state of the cluster, or serve it: keelson at 10m get pods",
  help: `${usage}

The past is read-only, and its watches stay quiet. WHEN is a revision, a time (2026-01-31T12:00:00Z), a time ago (10m, 2d) or a tag.

${flagsHelp(flags)}`,
  flags,
  isTool: (rest) => splitArguments(rest).kubectl.length > 0,
  run: async (argv, context) => {
    const { own, kubectl } = splitArguments(argv);
    const parsed = parseFlags(flags, { argv: own });
    if (!parsed.ok || parsed.positional.length !== 1 || parsed.values.serve === kubectl.length > 0)
      throw new AppError("cli.usage", [...(parsed.ok ? [] : parsed.problems), `usage: ${usage}`].join("; "));
    rejectEmptyFlags(parsed);
    const { values } = parsed;
    if (values.json && !values.serve) throw new AppError("cli.usage", "--json needs --serve; for kubectl, add -o json");
    rejectOtherCluster(kubectl);
    await using cleanup = new AsyncDisposableStack();
    const opened = (connection: Connection): Connection => cleanup.adopt(connection, () => connection.close());
    const output = new Output(context, values);
    const live = opened(await connect(values, "at", { context, output }));
    output.nameCluster("err");
    const revision = await live.revisionOf(parsed.positional[0] ?? "");
    const source = (await hasLostDefinitions(live, revision)) ? opened(await connectToState(live, revision)) : live;
    const past = await servePast(source, revision, values.port);
    cleanup.defer(past.close);
    // The URL is a secret, and every user of the machine can read command lines. So it goes into a private file.
    const folder = mkdtempSync(join(tmpdir(), "keelson-at-"));
    cleanup.defer(() => rmSync(folder, { recursive: true, force: true }));
    const kubeconfig = join(folder, "kubeconfig");
    writeFileSync(kubeconfig, kubeconfigOf(`at-${revision}`, past.url, live.namespace));
    output.hint(`revision ${revision}`);
    await printLimits(live, output, { since: revision, until: revision });
    if (!values.serve)
      return await execute("kubectl", kubectl, { ...context.env, KUBECONFIG: kubeconfig, KUBECACHEDIR: folder });
    if (output.isJson) output.json({ revision, url: past.url, kubeconfig });
    else output.line(`export KUBECONFIG=${kubeconfig}`);
    output.hint(`serving it read-only at ${past.url}; Ctrl-C stops it`);
    await Promise.race(["SIGINT", "SIGTERM", "SIGHUP"].map((signal) => once(process, signal)));
    return 0;
  },
};

/** kubectl's arguments start at the first word after WHEN that is not one of this command's flags. */
function splitArguments(words: readonly string[]): {
  readonly own: readonly string[];
  readonly kubectl: readonly string[];
} {
  const argv = withWholeTimes(words);
  let [at, hasWhen] = [0, false];
  for (; at < argv.length; at++) {
    const [, name = "", equals] = /^--([\w-]+)(=?)/.exec(argv[at] ?? "") ?? [];
    const flag = (flags as FlagSpec)[Object.hasOwn(flags, name) ? name : ""];
    if (flag === undefined && hasWhen) break;
    if (flag === undefined) hasWhen = true;
    else if (flag.kind !== "bool" && equals === "") at++;
  }
  return { own: argv.slice(0, at), kubectl: argv.slice(at) };
}

/** With one of these flags, kubectl would show and change a cluster's present in place of the past. */
function rejectOtherCluster(kubectl: readonly string[]): void {
  const own = kubectl.includes("--") ? kubectl.slice(0, kubectl.indexOf("--")) : kubectl;
  const flag = own.find((word) => /^(?:--(?:kubeconfig|context|server)(?:=|$)|-s)/.test(word));
  if (flag !== undefined)
    throw new AppError("cli.usage", `${flag} would take kubectl out of the past; choose the cluster before WHEN`);
}

/** The live API server cannot serve the custom resources of a definition that has been deleted since. */
async function hasLostDefinitions(connection: Connection, since: number): Promise<boolean> {
  const parameters = { object: "customresourcedefinitions", since, until: await connection.revisionOf("now") };
  for await (const { type } of connection.items<Change>("changes", parameters)) if (type === "delete") return true;
  return false;
}

async function connectToState(connection: Connection, revision: number): Promise<Connection> {
  const { connectToRecording } = await import("../../history/recorded-connection.ts");
  const objects = await Array.fromAsync(
    connection.items<StoredObject>("states", { until: revision, showSecrets: true, limit: 500 }),
  );
  return connectToRecording({ revision, objects, records: [] });
}

function kubeconfigOf(name: string, server: string, namespace: string): string {
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": name,
    contexts: [{ name, context: { cluster: name, user: name, namespace } }],
    clusters: [{ name, cluster: { server } }],
    users: [{ name, user: {} }],
  });
}
