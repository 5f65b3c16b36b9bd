// Applies an undo plan whole or not at all: a dry run first, and a rollback if a write fails nevertheless. It then reads
// back what it wrote, and says whether the undo is done.
import { messageOf } from "@keelson/base";
import { type Change, keyOfRef } from "@keelson/history";
import { type ConfirmOptions, confirmWrites } from "./confirm.ts";
import { type ExecuteOptions, executeUndo, runSteps, type UndoClient } from "./execute.ts";
import { assertSafeSteps } from "./invariants.ts";
import { confirmTimeoutDefaultMs } from "./limits.ts";
import type { Loss, NoteType, Remark, UndoPlan } from "./plan.ts";
import { reasonOfRollback } from "./reason.ts";

export type UndoSession = {
  /** The command that is recorded with the session's writes. */
  readonly command: string;
  /** A client that records `reason` with its writes. */
  readonly clientFor: (reason: string) => UndoClient;
  readonly latestRevision: () => Promise<number>;
  /** All changes in the range, oldest first. */
  readonly changes: (since: number, until: number) => AsyncIterable<Change>;
  readonly planOf: (revision: number) => Promise<UndoPlan>;
  /** With a recording: the number of this session's writes that it has missed. */
  readonly unrecordedWrites?: () => number;
  /** How long to wait for the intended state after the last write. */
  readonly timeoutMs?: number;
  readonly onStep?: ExecuteOptions["onStep"];
  readonly onWait?: ConfirmOptions["onWait"];
};

/** `revision` is that of the first write, by which the undo can be undone. Undefined if nothing had to change. */
export type AppliedUndo = {
  readonly ok: true;
  readonly revision: number | undefined;
  /** What turned out differently from the plan. */
  readonly notes: readonly Remark[];
  /** The notes and the skipped conflicts of the plan that say that something is not as it was. */
  readonly unrestored: readonly Remark[];
  /** What was written, but not seen in its intended state. */
  readonly unconfirmed: readonly Remark[];
  /** True only if all three lists are empty. */
  readonly isDone: boolean;
};

/** These notes leave nothing to check or to do. A type that is not listed keeps an undo from being done. */
const harmlessNotes: ReadonlySet<NoteType> = new Set([
  ...(["already-back", "earlier-object", "finished", "job-resumes"] as const),
  ...(["left-behind", "left-to-controller", "may-change-back", "replaced"] as const),
]);

/** The message also says what state the cluster was left in. */
export type FailedUndo = { readonly ok: false; readonly message: string; readonly cause: unknown };

/** `accepted` are the losses that the user has seen and agreed to. A plan that destroys anything else is not applied. */
export async function applyUndo(
  session: UndoSession,
  plan: UndoPlan,
  isForced: boolean,
  accepted: readonly string[] = [],
): Promise<AppliedUndo | FailedUndo> {
  const { steps, reason, destroys } = plan;
  assertSafeSteps(steps);
  const loss = destroys.find((one) => !accepted.includes(lossId(one)));
  if (loss !== undefined)
    return { ok: false, message: `${loss.object}: ${loss.message}; nothing was changed`, cause: undefined };
  try {
    await executeUndo(session.clientFor(reason), steps, { isDryRun: true, isForced });
  } catch (cause) {
    return { ok: false, message: `${messageOf(cause)}; nothing was changed`, cause };
  }
  const since = await session.latestRevision();
  const firstWrite = async (): Promise<number | undefined> => {
    for await (const { because, revision, command } of session.changes(since, await session.latestRevision()))
      if (because === reason && command === session.command) return revision;
    return undefined;
  };
  const client = session.clientFor(reason);
  const missedBefore = session.unrecordedWrites?.() ?? 0;
  let outcome: Awaited<ReturnType<typeof runSteps>>;
  try {
    outcome = await runSteps(client, steps, { isDryRun: false, isForced, onStep: session.onStep });
  } catch (cause) {
    const state = await firstWrite()
      .then((revision) =>
        (session.unrecordedWrites?.() ?? 0) > missedBefore
          ? "earlier steps may have taken effect, and the recording does not have them: check the objects of the plan"
          : rollBack(session, revision, reason),
      )
      .catch((second: unknown) => `earlier steps may have taken effect (${messageOf(second)}): see keelson log`);
    return { ok: false, message: `${messageOf(cause)}; ${state}`, cause };
  }
  const { notes, writes } = outcome;
  const revision = await firstWrite();
  const { timeoutMs = confirmTimeoutDefaultMs, onWait } = session;
  const unconfirmed = await confirmWrites(client, writes, { timeoutMs, onWait });
  const unrestored = [
    ...plan.notes.filter(({ type }) => !harmlessNotes.has(type)),
    ...plan.conflicts.filter(({ isForceable }) => !isForceable),
  ];
  const isDone = notes.length + unrestored.length + unconfirmed.length === 0;
  return { ok: true, revision, notes, unrestored, unconfirmed, isDone };
}

/** Identifies a loss across two plans of the same undo. */
export function lossId({ type, ref }: Loss): string {
  return `${type} ${keyOfRef(ref)}`;
}

async function rollBack(session: UndoSession, revision: number | undefined, reason: string): Promise<string> {
  if (revision === undefined) return "nothing was changed";
  const { steps, destroys, conflicts } = await session.planOf(revision);
  if (destroys.length > 0)
    return `the earlier steps stay, because taking them back could destroy data. The same undo continues from here; see also keelson undo ${revision}`;
  if (conflicts.length > 0)
    return `the earlier steps stay, because they cannot all be taken back: see keelson undo ${revision}`;
  const [note] = await executeUndo(session.clientFor(reasonOfRollback(reason)), steps, {
    isDryRun: false,
    isForced: false,
  });
  return `the earlier steps were taken back${note === undefined ? "" : `, but ${note.object} ${note.message}`}`;
}
