// `keelson undo`: shows the server's plan, asks, and carries it out with ordinary writes.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";
import type { Query } from "@keelson/control";
import type { Change } from "@keelson/history";
import { applyUndo, lossId, type Remark, type UndoPlan, type UndoSession } from "@keelson/undo";
import { describeCluster } from "../../history/cluster-name.ts";
import { requireConfirmation } from "../../history/confirm.ts";
import type { Connection } from "../../history/connection.ts";
import { historyCommand, namespaceFlag, onlyObject, recordingFlags, scopeOf } from "../../history/history-command.ts";
import { requireKnown } from "../../history/known-names.ts";
import { printLimits } from "../../history/recording-limits.ts";
import { shownStep, UndoPrinter } from "../../history/render-undo.ts";
import { forecastOf, printForecast } from "../../history/undo-forecast.ts";

export const undoCommand = historyCommand({
  name: "undo",
  summary: "take back a command, or return an object or a namespace to an earlier time",
  usage: "REVISION | KIND/NAME --to WHEN",
  description: `With a revision, it takes back the whole command that made it, and keeps later changes to other fields. namespace/NAME stands
for the namespace and its contents. It prints its writes and a simulation of their consequences, and asks. It says "Done." only
when it has seen the intended state. The exit code is 1 if the plan was rejected or not confirmed, and 2 if it was applied, but is not finished or
its intended state was not seen.`,
  flags: {
    ...namespaceFlag,
    ...recordingFlags,
    to: { kind: "string", default: undefined, help: "the revision, time, time ago or tag to return to" },
    yes: { kind: "bool", default: false, help: "do not simulate the consequences, and do not ask (-y)" },
    "dry-run": { kind: "bool", default: false, help: "only print the plan and its simulated consequences" },
    force: {
      kind: "bool",
      default: false,
      help: "overwrite later changes that conflict, and skip objects that cannot be restored",
    },
    "delete-data": {
      kind: "bool",
      default: false,
      help: "apply a plan that destroys the data of volumes, or objects that the command did not create",
    },
    timeout: {
      kind: "duration",
      default: 60_000,
      help: "how long to wait for the intended state, such as a finished rollout; 0 looks once",
    },
  },
  args: [1, 2],
  run: async ({ values, args, connection, output, context }) => {
    const object = onlyObject(args);
    if (/^\d+$/.test(object) === (values.to !== undefined))
      throw new AppError(
        "cli.usage",
        "specify either a revision, or an object and --to: keelson undo deploy/web --to 10m",
      );
    if (values.yes && values["dry-run"]) throw new AppError("cli.usage", "--yes cannot be combined with --dry-run");
    if (values.to === undefined && values.namespace !== undefined)
      throw new AppError("cli.usage", "a revision stands for its whole command, so --namespace cannot narrow it");
    const target =
      values.to === undefined
        ? { revision: object }
        : { ...scopeOf(connection, object, values), to: await connection.revisionOf(values.to) };
    if (values.to !== undefined) await requireKnown(connection, target);
    const plan = await planOf(connection, target);
    context.reviewUndo?.(plan);
    await printLimits(connection, output, { since: "to" in target ? target.to : Number(object) - 1 });
    const finish = (code: number, result: object = { isApplied: false }): number => {
      if (output.isJson) output.json({ ...plan, steps: plan.steps.map(shownStep), ...result });
      return code;
    };
    const printer = new UndoPrinter(output, values);
    if (!output.isJson) printer.plan(plan);
    if (/^\d+$/.test(values.to ?? "") && plan.steps.some(({ action }) => action === "delete"))
      output.hint(`${values.to} is a revision; for a time ago, add a unit, as in --to ${values.to}m`);
    if (plan.conflicts.length > 0 && !values.force) {
      output.hint(
        "nothing was changed because of the conflicts; --force overwrites later changes and skips what cannot be restored",
      );
      return finish(1);
    }
    if (plan.destroys.length > 0 && !values["delete-data"]) {
      output.hint("nothing was changed, because the plan destroys data; --delete-data allows that");
      return finish(1);
    }
    if (plan.steps.length === 0) {
      const isLost =
        plan.conflicts.length > 0 || plan.notes.some(({ type }) => type === "data-gone" || type === "exists-again");
      output.hint(isLost ? "nothing was changed, because undo cannot take this back" : "there is nothing to undo");
      return finish(isLost ? 1 : 0);
    }
    if (!values.yes) {
      const forecast = await forecastOf(connection, plan.steps);
      if (!output.isJson) printForecast(output, forecast);
      if (values["dry-run"]) return finish(0, { isApplied: false, forecast });
      const where = output.cluster === undefined ? "" : ` to ${describeCluster(output.cluster)}`;
      await requireConfirmation(context, { question: `Apply this plan${where}?`, flag: "--yes" }).catch(
        (error: unknown) => {
          finish(1, { isApplied: false, forecast });
          throw error;
        },
      );
    }
    // While the question was open, a claim may have got a volume, or a namespace new contents.
    const { destroys } = values.yes ? plan : await planOf(connection, target);
    const onWait = ({ object, message }: Remark): void => output.hint(`applied; waiting, because ${object} ${message}`);
    const session = { ...sessionOf(connection), timeoutMs: values.timeout, onWait };
    const applied = await applyUndo(session, { ...plan, destroys }, values.force, plan.destroys.map(lossId));
    if (!applied.ok) throw new AppError("cli.undo", printer.withFlags(applied.message), { cause: applied.cause });
    const { revision, notes, unconfirmed, isDone } = applied;
    if (!output.isJson) printer.outcome(plan, applied);
    const isUnfinished = unconfirmed.length > 0 || plan.notes.some(({ type }) => type === "run-again");
    return finish(isUnfinished ? 2 : 0, {
      isApplied: true,
      isDone,
      revision,
      notes: [...plan.notes, ...notes],
      unconfirmed,
    });
  },
});

/** The plan holds the values of Secrets, which are sent back to the server and never printed. */
function planOf(connection: Connection, target: Query): Promise<UndoPlan> {
  return connection.get<UndoPlan>("undoplans", { ...target, showSecrets: true, deleteData: true });
}

/** Returns what `applyUndo` needs of the cluster. */
function sessionOf(connection: Connection): UndoSession {
  return {
    command: "keelson undo",
    clientFor: (why) => ({
      send: (method, path, body) => connection.api.send(method, path, body, { "keelson-why": encodeURIComponent(why) }),
      sleep,
    }),
    latestRevision: () => connection.revisionOf("now"),
    changes: (since, until) => connection.items<Change>("changes", { since, until, reverse: true, all: true }),
    planOf: (revision) => planOf(connection, { revision }),
    unrecordedWrites: () => connection.unrecordedWrites,
  };
}
