// `keelson show`: one change with its patch, its causes, its effects and the rest of its command.
import { AppError } from "@keelson/base";
import { commandOf } from "../cause.ts";
import { type Change, changeOf } from "../change.ts";
import { commandGapMs, pageItemsMax, undoObjectsMax } from "../limits.ts";
import type { LoadedChange, Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";
import { helmRunOf } from "../helm-run.ts";
import { compacted } from "../when.ts";
import { chainOf, effectsOf } from "./causes.ts";

export type Shown = {
  readonly change: Change;
  /** Oldest first, without the change itself. */
  readonly causes: readonly Change[];
  /** The other changes that the same command made. */
  readonly sameCommand: readonly Change[];
  readonly effects: readonly Change[];
  readonly isTruncated: boolean;
};

export async function show(reader: Reader, revision: number): Promise<Shown> {
  const loaded = await loadRevision(reader, revision);
  const chain = await chainOf(reader, loaded.row);
  const others = (await commandChanges(reader, loaded)).filter(({ row }) => row.id !== loaded.row.id);
  const { cause } = chain.at(-1) ?? {};
  return {
    change: { ...(await changeOf(reader, loaded, { hasPatch: true })), cause },
    causes: chain.slice(0, -1),
    sameCommand: await Promise.all(others.slice(0, pageItemsMax).map((other) => changeOf(reader, other))),
    ...(await effectsOf(reader, loaded.row)),
  };
}

/** The revision's first change that the caller may read. Without one, the error is as if it had changed no object. */
export async function loadRevision(reader: Reader, revision: number): Promise<LoadedChange> {
  if (revision <= reader.index.compacted) throw compacted(reader.index, `the change of revision ${revision}`);
  for (const row of reader.index.forward(revision - 1, revision).take(pageItemsMax)) {
    const [loaded] = await reader.load([row]);
    if (loaded !== undefined) return loaded;
  }
  const orRenewal = revision <= reader.index.thinned ? ", or renewed a Lease and has not been kept" : "";
  throw new AppError("history.not-found", `revision ${revision} changed no object that you may read${orRenewal}`);
}

/** The readable changes of the command that made `change`, oldest first. Of a huge command, one more than undo takes. */
export async function commandChanges(reader: Reader, change: LoadedChange): Promise<readonly LoadedChange[]> {
  const { row, cause } = change;
  if (row.command === 0 || row.isByComponent) return [change];
  const helmRun = await helmRunOf(reader, change);
  if (helmRun !== undefined) return helmRun;
  const sameCommand = (rows: Iterable<Row>): Row[] => {
    const found: Row[] = [];
    for (const other of rows) {
      if (Math.abs(other.timeMs - (found.at(-1) ?? row).timeMs) > commandGapMs || found.length >= undoObjectsMax) break;
      if (other.command === row.command && other.user === row.user) found.push(other);
    }
    return found;
  };
  const earlier = sameCommand(reader.index.backward(row.revision - 1)).reverse();
  const loaded = await reader.load([...earlier, row, ...sameCommand(reader.index.forward(row.revision))]);
  return loaded.filter((other) => commandOf(other.cause) === commandOf(cause));
}
