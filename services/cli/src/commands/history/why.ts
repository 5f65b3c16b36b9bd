// `keelson why`: what is wrong with a cluster, a namespace or an object, and the changes that led to it.
import { resolve } from "node:path";
import { AppError, shellWord } from "@keelson/base";
import { type Change, isComponent, resourceName } from "@keelson/history";
import type { FlagSpec } from "@keelson/process";
import { layoutOf } from "@keelson/supervisor";
import type { Explanation } from "@keelson/why";
import type { LogOptions, Report } from "@keelson/why/examine";
import type { Connection } from "../../history/connection.ts";
import { fileFlag, historyCommand, type Run, scopeFlags, scopeOf, takeObject } from "../../history/history-command.ts";
import { type Extent, printLimits } from "../../history/recording-limits.ts";
import { printChanges } from "../../history/render.ts";
import type { Layout } from "../../why/render-report.ts";
import { showRevision } from "./show.ts";

const flags = {
  ...scopeFlags,
  logs: { kind: "bool", default: true, help: "read the last lines of the logs that may explain a problem" },
  "all-logs": { kind: "bool", default: false, help: "read a log of every workload, however many there are" },
  "show-secrets": {
    kind: "bool",
    default: false,
    help: "quote logs without masking the values of their pods' Secrets",
  },
  "exit-code": {
    kind: "bool",
    default: false,
    help: "exit with 2 if there is a problem, and with 3 if that is not known",
  },
  controllers: { kind: "bool", default: false, help: "for an object, also list what controllers wrote" },
  all: {
    kind: "bool",
    default: false,
    help: "shorten nothing; for an object, also list every write and status update",
  },
  from: {
    kind: "string",
    default: undefined,
    help: "read a dump instead of a cluster: kubectl's output, a support bundle or a must-gather",
  },
  ...fileFlag,
} as const satisfies FlagSpec;

type WhyRun = Run<typeof flags>;

const exitCodes: Readonly<Record<Report["health"], number>> = { healthy: 0, problems: 2, unknown: 3 };

export const whyCommand = historyCommand({
  name: "why",
  summary: "say what is wrong with a cluster, a namespace or an object, and which change is behind it",
  usage: "[KIND/NAME [FIELD] | REVISION]",
  description: `It needs only read permissions, on any Kubernetes cluster. With a history it also names the change behind a problem, lists an object's
changes even after its deletion, and says who set a FIELD: a path or its end, such as spec.replicas or image. With a revision, it is keelson show.`,
  flags,
  args: [0, 3],
  isReport: true,
  runOffline: explainDump,
  run: async (run) => {
    const { values, args, connection, output } = run;
    const { object, rest } = takeObject(args);
    if (rest.length > 1)
      throw new AppError("cli.usage", "specify one object and at most one field: keelson why deploy/web image");
    const isRevision = /^\d+$/.test(object);
    const misplaced = (["exit-code", "all-logs", "controllers"] as const).find((flag) => values[flag]);
    if ((isRevision || rest.length > 0) && misplaced !== undefined)
      throw new AppError(
        "cli.usage",
        `--${misplaced} is about problems, and cannot be combined with a field or a revision`,
      );
    if (values.controllers && args.length === 0)
      throw new AppError("cli.usage", "--controllers needs an object; keelson log --all lists every write");
    if ((isRevision || rest.length > 0) && !output.isJson) output.nameCluster("err");
    if (isRevision) await showRevision(connection, output, { when: object, isAll: values.all, showSecrets: false });
    else if (rest[0] !== undefined) await explainField(run, object, rest[0]);
    else return await explainProblems(run, args.length === 0 ? undefined : object);
    return 0;
  },
});

async function explainDump({ values, args, output }: Omit<WhyRun, "connection">): Promise<number | undefined> {
  if (values.from === undefined) return undefined;
  const sources = new Set(["data-dir", "kubeconfig", "context", "as", "controllers", ...Object.keys(fileFlag)]);
  const [other] =
    Object.entries(values).find(([name, value]) => sources.has(name) && value !== undefined && value !== false) ?? [];
  if (other !== undefined) throw new AppError("cli.usage", `--from cannot be combined with --${other}`);
  const { object, rest } = takeObject(args);
  if (args.length > 0 && (rest.length > 0 || !object.includes("/")))
    throw new AppError("cli.usage", "a dump has no history, so --from takes only KIND/NAME, and no field or revision");
  const namespace = String(scopeOf({ namespace: "" }, object, values)["namespace"] ?? "");
  const [{ askDump }, { renderReport }] = await Promise.all([
    import("../../why/dump/ask-dump.ts"),
    import("../../why/render-report.ts"),
  ]);
  const report = await askDump(values.from, { object: object || undefined, namespace }, logOptionsOf(values));
  const layout = { isComplete: values.all, kubectlFlags: "", undoFlags: undefined, isSaved: true };
  if (output.isJson) output.json(report);
  else for (const line of renderReport(report, layout)) output.line(...line);
  return values["exit-code"] ? exitCodes[report.health] : 0;
}

function logOptionsOf({ logs, "all-logs": readsAllLogs, "show-secrets": showsSecrets }: WhyRun["values"]): LogOptions {
  if (readsAllLogs && !logs) throw new AppError("cli.usage", "--all-logs cannot be combined with --no-logs");
  return { readsLogs: logs, readsAllLogs, showsSecrets };
}

async function explainField(run: WhyRun, object: string, field: string): Promise<void> {
  const { connection, values, output } = run;
  const explanation = await connection.get<Explanation>("explanations", {
    ...scopeOf(connection, object, values),
    field,
  });
  await printLimits(connection, output, { object });
  if (output.isJson) output.json(explanation);
  else if (explanation.steps.length > 0) printChanges(output, explanation.steps, { hasMs: true });
  else output.hint(`${explanation.fields.join(", ")} has not changed within the history that is kept`);
}

async function explainProblems(run: WhyRun, object: string | undefined): Promise<number> {
  const { connection, values, output } = run;
  const namespace = String(scopeOf(connection, object ?? "", values)["namespace"] ?? "");
  // Every command loads this file, and only this one needs the model's rules.
  const [{ askWhy }, { renderReport }] = await Promise.all([
    import("../../why/ask.ts"),
    import("../../why/render-report.ts"),
  ]);
  const { report, explanation, incidents } = await askWhy(connection, { object, namespace }, logOptionsOf(values));
  await printLimits(connection, output, ...extentsOf(report, connection));
  const steps = explanation?.steps.filter(({ isReport }) => values.all || !isReport) ?? [];
  if (output.isJson) output.json({ ...report, incidents, ...(explanation && { ...explanation, steps }) });
  else {
    if (report !== undefined && report.missing === undefined)
      for (const line of renderReport(report, layoutFor(run), incidents)) output.line(...line);
    else output.line(["bold", `${explanation?.object} no longer exists.`]);
    if (explanation !== undefined) printSteps(run, { ...explanation, steps });
    output.nameCluster("out");
  }
  return values["exit-code"] ? exitCodes[report?.health ?? "problems"] : 0;
}

/** A gap matters if it may hide the change behind a problem: it follows the last healthy pod, and no cause is proven. */
function extentsOf(report: Report | undefined, { isLive }: Connection): readonly Extent[] {
  return (report?.problems ?? [])
    .filter(({ history }) => history?.change === undefined)
    .map(({ history, ref, owner, breaks }) => ({
      since: history?.lastHealthy?.revision,
      // The report of a saved state has named the gaps that last.
      skipsOpenGaps: !isLive,
      resources: [ref, owner, ...breaks.map((effect) => effect.ref)].map(resourceName).concat("configmaps", "secrets"),
    }));
}

function printSteps({ values, output }: WhyRun, { object, steps, isTruncated }: Explanation): void {
  const hasAll = values.all || values.controllers;
  const shown = hasAll ? steps : steps.filter((step) => !isReaction(step));
  output.line();
  if (shown.length > 0) printChanges(output, shown, { hasMs: true });
  const hidden = steps.length - shown.length;
  if (steps.length === 0) output.line(["dim", `${object} has not changed within the history that is kept.`]);
  else if (hidden > 0)
    output.line(["dim", `--controllers adds ${hidden} ${hidden === 1 ? "write" : "writes"} by controllers.`]);
  if (isTruncated && hasAll) output.hint("later effects are left out");
}

/** A component's write that gives a reason of its own, as the installer does for a manifest, starts a story. */
function isReaction({ user, cause, because, authorFrom }: Change): boolean {
  return cause !== undefined || (isComponent(user) && because === "" && authorFrom !== "list" && authorFrom !== "none");
}

/** A suggested command must reach the cluster that was examined, and not that of the current context. */
function layoutFor({ values, connection, output }: WhyRun): Layout {
  const { "data-dir": dataDir, kubeconfig, context, as, recording, "recording-ca-file": caFile } = values;
  const localDir = dataDir ?? output.cluster?.dataDir;
  const flagsOf = (given: Readonly<Record<string, string | undefined>>): string =>
    Object.entries(given)
      .map(([name, value]) => (value === undefined ? "" : ` --${name} ${shellWord(value)}`))
      .join("");
  return {
    isComplete: values.all,
    kubectlFlags: flagsOf({
      kubeconfig: localDir === undefined ? kubeconfig : layoutOf(resolve(localDir)).adminKubeconfig,
      context: context ?? (connection.isLive ? undefined : connection.recording?.context),
      as,
    }),
    undoFlags: connection.isFile
      ? undefined
      : flagsOf({ "data-dir": dataDir, kubeconfig, context, as, recording, "recording-ca-file": caFile }),
    isSaved: !connection.isLive,
  };
}
