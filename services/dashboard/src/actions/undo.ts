// Takes back a command, or returns an object to an earlier revision, as `keelson undo` does.
import { setTimeout as sleep } from "node:timers/promises";
import type { Query } from "@keelson/control";
import { type Change, patchLines } from "@keelson/history";
import { changeOfUndo } from "@keelson/plan/child-process";
import { applyUndo, lossId, type Remark, type UndoPlan, type UndoSession } from "@keelson/undo";
import { historyScope, type Target, targetOf } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { resolveWhen } from "../views/clock.ts";
import type { Action } from "./action.ts";

/** `accepted` are the ids of the losses that the user has seen and agreed to. */
export type Consent = { readonly isForced: boolean; readonly accepted: readonly string[] };

/** The dialog stays open while the undo waits for the intended state, so it waits less long than the command does. */
const confirmTimeoutMs = 20_000;
/** Remarks in the message that follows an undo. */
const remarksMax = 5;

export function undo(user: User, revision: number, consent: Consent): Action {
  return undoing(user, { revision }, `keelson undo ${revision}`, consent);
}

export function restore(user: User, target: Target, to: number, consent: Consent): Action {
  const { object, namespace } = historyScope(target);
  const command = `keelson undo ${object}${namespace === "" ? "" : ` -n ${namespace}`} --to ${to}`;
  return undoing(user, { object, namespace, to }, command, consent);
}

function undoing({ api }: User, what: Query, command: string, { isForced, accepted }: Consent): Action {
  // A plan holds the values of Secrets. Only the previews of its steps, which hide them, go to the browser.
  const planOf = (query: Query): Promise<UndoPlan> =>
    api.history.get("undoplans", { ...query, showSecrets: true, deleteData: true });
  return {
    preview: async () => {
      const { steps, notes, conflicts, destroys } = await planOf(what);
      return {
        command: destroys.length === 0 ? command : `${command} --delete-data`,
        steps: steps.map(({ action, ref, preview, why }) => ({
          why,
          verb: action,
          target: targetOf(ref),
          patch: action === "update" ? patchLines(preview) : [],
        })),
        notes: notes.map(sentenceOf),
        conflicts: conflicts.map(sentenceOf),
        destroys: destroys.map((loss) => ({ id: lossId(loss), text: sentenceOf(loss) })),
      };
    },
    change: async () => changeOfUndo((await planOf(what)).steps),
    perform: async (run) => {
      const plan = await planOf(what);
      const [conflict] = isForced ? [] : plan.conflicts;
      if (conflict !== undefined) throw new Error(`${sentenceOf(conflict)}; nothing was changed`);
      const session: UndoSession = {
        command: run.command,
        clientFor: (reason) => ({
          send: (method, path, body) => api.send(method, path, body, run.headers(reason)),
          sleep,
        }),
        latestRevision: async () => (await resolveWhen(api, "now")).revision,
        changes: (since, until) => api.history.items<Change>("changes", { since, until, reverse: true, all: true }),
        planOf: (revision) => planOf({ revision }),
        unrecordedWrites: () => api.router?.unrecordedWrites ?? 0,
        timeoutMs: confirmTimeoutMs,
      };
      const reason = run.reason === "" ? plan.reason : `${plan.reason}: ${run.reason}`;
      const applied = await applyUndo(session, { ...plan, reason }, isForced, accepted);
      if (!applied.ok) throw new Error(applied.message, { cause: applied.cause });
      const remarks = [...applied.unconfirmed, ...applied.notes, ...applied.unrestored].map(sentenceOf);
      const more = remarks.length - remarksMax;
      return [...remarks.slice(0, remarksMax), ...(more > 0 ? [`and ${more} more`] : [])];
    },
  };
}

function sentenceOf({ object, message }: Remark): string {
  return `${object}: ${message}`;
}
