// Takes back a command, or returns an object to an earlier revision, as `keelson undo` does.
import type { JsonValue } from "@keelson/api";
import type { Query } from "@keelson/control";
import { type Change, keyOfRef, patchLines } from "@keelson/history";
import { changeOfUndo } from "@keelson/plan/child-process";
import {
  applyUndo,
  lossId,
  overwriting,
  type Remark,
  type UndoPlan,
  type UndoSession,
  type UndoStep,
} from "@keelson/undo";
import { requireHistory } from "../cluster/history.ts";
import { historyScope, type Target, targetOf } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { resolveWhen } from "../views/clock.ts";
import { basisOfUpdate, type Plan } from "./action.ts";
import type { Run } from "./run.ts";

/** The message also says what state the cluster was left in. */
export class UndoFailed extends Error {}

/** The dialog stays open while the undo waits for the intended state, so it waits less long than the command does. */
const confirmTimeoutMs = 20_000;

export function planUndo(user: User, revision: number): Promise<Plan> {
  return planFor(user, { revision }, `keelson undo ${revision}`);
}

export function planRestore(user: User, target: Target, to: number): Promise<Plan> {
  const { object, namespace } = historyScope(target);
  const command = `keelson undo ${object}${namespace === "" ? "" : ` -n ${namespace}`} --to ${to}`;
  return planFor(user, { object, namespace, to }, command);
}

async function planFor(user: User, what: Query, command: string): Promise<Plan> {
  await requireHistory(user);
  const found = await undoPlanOf(user, what);
  const plan = { ...found, steps: await withAcceptedConflicts(user, found) };
  const { steps, notes, conflicts, destroys } = plan;
  const flags = [...(conflicts.length > 0 ? ["--force"] : []), ...(destroys.length > 0 ? ["--delete-data"] : [])];
  return {
    command: [command, ...flags].join(" "),
    steps: steps.map(({ action, ref, preview, why }) => ({
      why,
      verb: action,
      target: targetOf(ref),
      patch: action === "update" ? patchLines(preview) : [],
    })),
    notes: notes.map(sentenceOf),
    conflicts: conflicts.map(sentenceOf),
    destroys: destroys.map(sentenceOf),
    basis: steps.map(basisOf),
    change: async () => changeOfUndo(steps),
    execute: (run) => execute(user, plan, run),
  };
}

/** A plan holds the values of Secrets. Only the previews of its steps, which hide them, go to the browser. */
function undoPlanOf({ api }: User, query: Query): Promise<UndoPlan> {
  return api.history.get("undoplans", { ...query, showSecrets: true, deleteData: true });
}

/** The steps overwrite the values that are in conflict now, and fail at any others. So no step needs to be forced. */
function withAcceptedConflicts(user: User, { steps, conflicts }: UndoPlan): Promise<readonly UndoStep[]> {
  const conflicting = new Set(conflicts.map(({ ref }) => keyOfRef(ref)));
  const accept = async (step: UndoStep): Promise<UndoStep> => {
    // Only the first step for an object meets its present version.
    if (!conflicting.delete(keyOfRef(step.ref)) || step.action !== "update") return step;
    const current = await user.object(targetOf(step.ref), undefined);
    return current === undefined ? step : overwriting(step, current);
  };
  return Promise.all(steps.map(accept));
}

function basisOf(step: UndoStep): JsonValue {
  if (step.action === "create") return [step.formerUid, step.body];
  if (step.action === "delete") return step.uid;
  // The preview hides the values of a Secret, and is a moment older than the edits that overwrite a conflict.
  const changes = [step.preview, ...step.edits].map(({ before = {}, after = {} }) => basisOfUpdate(before, after));
  return [step.uid ?? "", step.replacement !== undefined, changes];
}

async function execute(user: User, plan: UndoPlan, run: Run): Promise<readonly string[]> {
  const { api } = user;
  const session: UndoSession = {
    command: run.command,
    clientFor: (reason) => ({
      send: (method, path, body) => run.send(method, path, body, reason),
      sleep: (ms) => run.sleep(ms),
    }),
    latestRevision: async () => (await resolveWhen(api, "now")).revision,
    changes: (since, until) => api.history.items<Change>("changes", { since, until, reverse: true, all: true }),
    planOf: (revision) => undoPlanOf(user, { revision }),
    unrecordedWrites: () => api.router?.unrecordedWrites ?? 0,
    timeoutMs: confirmTimeoutMs,
    onStep: (index) => run.complete(index),
    onWait: (pending) => run.waitFor([sentenceOf(pending)]),
  };
  const reason = run.reason === "" ? plan.reason : `${plan.reason}: ${run.reason}`;
  const applied = await applyUndo(session, { ...plan, reason }, false, plan.destroys.map(lossId));
  if (!applied.ok) throw new UndoFailed(applied.message, { cause: applied.cause });
  // After a stop, the objects could not be read back.
  run.signal.throwIfAborted();
  return [...applied.unconfirmed, ...applied.notes, ...applied.unrestored].map(sentenceOf);
}

function sentenceOf({ object, message }: Remark): string {
  return `${object}: ${message}`;
}
