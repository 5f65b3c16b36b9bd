// Takes back a command, or returns an object to an earlier revision, as `keelson undo` does.
import { setTimeout as sleep } from "node:timers/promises";
import { applyUndo, type Change, patchLines, type Remark, type UndoPlan, type UndoSession } from "@keelson/history";
import type { Query } from "../cluster/api.ts";
import { historyScope, type Target, targetOf } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { resolveWhen } from "../views/clock.ts";
import type { Action } from "./action.ts";

export function undo(user: User, revision: number, isForced: boolean): Action {
  return undoing(user, { revision }, `keelson undo ${revision}`, isForced);
}

export function restore(user: User, target: Target, to: number, isForced: boolean): Action {
  const { object, namespace } = historyScope(target);
  const command = `keelson undo ${object}${namespace === "" ? "" : ` -n ${namespace}`} --to ${to}`;
  return undoing(user, { object, namespace, to }, command, isForced);
}

function undoing({ api }: User, what: Query, command: string, isForced: boolean): Action {
  // A plan holds the values of Secrets. Only the previews of its steps, which hide them, go to the browser.
  const planOf = (query: Query): Promise<UndoPlan> => api.history("undoplans", { ...query, showSecrets: true });
  return {
    preview: async () => {
      const { steps, notes, conflicts } = await planOf(what);
      return {
        command,
        steps: steps.map(({ action, ref, preview }) => ({
          verb: action,
          target: targetOf(ref),
          patch: action === "update" ? patchLines(preview) : [],
        })),
        notes: notes.map(sentenceOf),
        conflicts: conflicts.map(sentenceOf),
      };
    },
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
        changes: (since, until) => api.historyItems<Change>("changes", { since, until, reverse: true, all: true }),
        planOf: (revision) => planOf({ revision }),
      };
      const reason = run.reason === "" ? plan.reason : `${plan.reason}: ${run.reason}`;
      const applied = await applyUndo(session, { ...plan, reason }, isForced);
      if (!applied.ok) throw new Error(applied.message, { cause: applied.cause });
      return applied.notes.map(sentenceOf);
    },
  };
}

function sentenceOf({ object, message }: Remark): string {
  return `${object}: ${message}`;
}
