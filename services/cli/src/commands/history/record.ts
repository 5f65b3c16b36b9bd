// `keelson record`: follows any cluster into a local history. `keelson record status` says what a recording has.
import { createNodeSecrets, readTextFile } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { historyFlags, historyOf, historyProblems } from "@keelson/components/history";
import { describeGap, type RecordingStatus, resourceName, type Retention } from "@keelson/history";
import { type FlagSpec, flagsHelp, type FlagValues, LivePair, parseFlags, watchCertificates } from "@keelson/process";
import { withLongFlags } from "../../arguments.ts";
import type { Command } from "../../command.ts";
import { clusterLine } from "../../history/cluster-name.ts";
import { clusterFlags, historyCommand, recordingFlags } from "../../history/history-command.ts";
import { clusterNameOf, contextOf, followUserKubeconfig } from "../../history/kubeconfig.ts";
import { Output } from "../../history/output.ts";
import { retentionLines } from "../../history/retention.ts";
import type { RecordOptions } from "../../recording/record.ts";

const text = (help: string) => ({ kind: "string", default: undefined, help }) as const;

const flags = {
  "data-dir": clusterFlags["data-dir"],
  kubeconfig: clusterFlags.kubeconfig,
  context: clusterFlags.context,
  namespace: text("record only this namespace (-n), and the cluster-scoped objects that you may read"),
  "secret-values": {
    kind: "bool",
    default: false,
    help: "also record the values of Secrets and private keys, unencrypted",
  },
  exclude: {
    kind: "list",
    default: [],
    help: "resources to leave out, as NAME, NAME.GROUP or *.GROUP; later runs keep them",
  },
  "audit-log": { kind: "list", default: [], help: "the API servers' audit logs, from which to take the authors" },
  history: { ...historyFlags.history, default: 7 * 24 * 3_600_000 },
  "history-size": {
    ...historyFlags["history-size"],
    default: "1Gi",
    help: "disk space for the history; 0 sets no limit",
  },
  "history-secrets": historyFlags["history-secrets"],
  listen: text("share the recording at HOST:PORT; the cluster decides what each viewer's token may read"),
  "tls-cert-file": text("serving certificate for --listen; only loopback needs none"),
  "tls-private-key-file": text("private key of the serving certificate"),
  json: { kind: "bool", default: false, help: "print one line of JSON when the recording has begun" },
} as const satisfies FlagSpec;

const usage = "keelson record [FLAGS] [DIRECTORY]";

export const recordCommand: Command = {
  name: "record",
  summary: "record the history of any Kubernetes cluster",
  help: `${usage}

Follows the cluster with read permissions only, until Ctrl-C. The directory is keelson-recording by default, and a later run continues it.
Open it with --recording DIRECTORY in the history commands and the dashboard, also while it records.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, commandContext) => {
    const parsed = parseFlags(flags, { argv: withLongFlags(flags, argv) });
    const problems = parsed.ok ? problemsOf(parsed.values) : parsed.problems;
    if (!parsed.ok || problems.length > 0 || parsed.positional.length > 1)
      throw new AppError("cli.usage", [...problems, `usage: ${usage}`].join("; "));
    const {
      values,
      positional: [path = "keelson-recording"],
    } = parsed;
    const [{ record }, { RecordingDirectory }] = await Promise.all([
      import("../../recording/record.ts"),
      import("../../recording/directory.ts"),
    ]);
    const output = new Output(commandContext, { json: values.json, color: "never" });
    const choice = { dataDir: values["data-dir"], kubeconfig: values.kubeconfig, context: values.context };
    output.hint(clusterLine(clusterNameOf(choice, commandContext.env)));
    const directory = new RecordingDirectory(path);
    await record({
      directory,
      config: await followUserKubeconfig(choice, commandContext.env, (message) => output.hint(`warning: ${message}`)),
      context: contextOf(choice, commandContext.env),
      namespace: values.namespace,
      recordsSecretValues: values["secret-values"],
      excluded: parsed.given.has("exclude") ? values.exclude : undefined,
      onUnmatched: (names) => output.hint(`warning: --exclude matches no resource yet: ${names.join(", ")}`),
      auditLogs: values["audit-log"],
      history: historyOf(values),
      shared: sharingOf(values),
      say: (line) => output.hint(line),
      onStarted: (status) => {
        if (output.isJson) return output.json({ directory: directory.path, ...status });
        for (const line of coverageLines(status)) output.line(line);
        output.line(`Try: keelson log --recording ${path}`);
      },
    });
    return 0;
  },
};

function problemsOf(values: FlagValues<typeof flags>): readonly string[] {
  const { listen, namespace, "tls-cert-file": certFile, "tls-private-key-file": keyFile } = values;
  const checks: readonly (readonly [isWrong: boolean, problem: string])[] = [
    [
      namespace !== undefined && !/^[a-z\d](?:[-a-z\d]{0,61}[a-z\d])?$/.test(namespace),
      "--namespace must be the name of one namespace",
    ],
    [listen !== undefined && !/^.+:[1-9]\d{0,4}$/.test(listen), "--listen must be HOST:PORT"],
    [
      (certFile === undefined) !== (keyFile === undefined),
      "--tls-cert-file and --tls-private-key-file must be specified together",
    ],
    [certFile !== undefined && listen === undefined, "--tls-cert-file needs --listen"],
    [
      certFile === undefined && listen !== undefined && !/^(?:127\.0\.0\.1|\[::1\]):/.test(listen),
      "--listen needs --tls-cert-file unless it is 127.0.0.1, because viewers send their tokens to it",
    ],
  ];
  return [...historyProblems(values), ...checks.flatMap(([isWrong, problem]) => (isWrong ? problem : []))];
}

function sharingOf(values: FlagValues<typeof flags>): RecordOptions["shared"] {
  const { listen: address, "tls-cert-file": certFile, "tls-private-key-file": keyFile = "" } = values;
  if (address === undefined) return undefined;
  if (certFile === undefined) return () => ({ address, tls: undefined });
  const tls = new LivePair(() => ({ certificate: readTextFile(certFile), key: readTextFile(keyFile), ca: undefined }));
  const secrets = createNodeSecrets();
  if (!secrets.isPair(tls.certificate, tls.key))
    throw new AppError("file.invalid", `${keyFile} is not the key of ${certFile}`);
  return (world) => {
    watchCertificates({ ...world, secrets, certificates: [{ port: "recording", tls }] });
    return { address, tls };
  };
}

function coverageLines({ cluster, resources, unrecorded }: RecordingStatus): readonly string[] {
  const recorded = resources.filter((one) => !unrecorded.some(({ name }) => name === resourceName(one)));
  const narrow = recorded.filter(({ namespace }) => namespace !== undefined);
  const where = narrow.length === 0 ? "" : `, ${narrow.length} of them only in the namespace ${narrow[0]?.namespace}`;
  const byReason = Map.groupBy(unrecorded, ({ reason }) => reason);
  return [
    `Recording of ${cluster.server}: ${recorded.length} resources${where}`,
    ...[...byReason].map(
      ([reason, some]) =>
        `Not recorded (${reason}): ${some
          .map(({ name }) => name)
          .sort()
          .join(", ")}`,
    ),
  ];
}

export const recordStatusCommand = historyCommand({
  name: "record status",
  summary: "show what a recording covers, its size and its gaps",
  usage: "--recording DIRECTORY|URL",
  description: "It also works when the recorder is not running.",
  flags: { ...recordingFlags, recording: { ...recordingFlags.recording, default: "keelson-recording" } },
  args: [0, 0],
  run: async ({ connection, output }) => {
    const retention = await connection.get<Required<Retention>>("retention");
    const gaps = retention.recording.gaps.map((gap) => `gap ${describeGap(gap)}`);
    if (output.isJson) output.json(retention);
    else
      for (const line of [...coverageLines(retention.recording), ...retentionLines(retention, Date.now()), ...gaps])
        output.line(line);
    return 0;
  },
});
