// Times the operations of Keelson and of its peer in turns, at two sizes, and prints one row for each operation.
import { messageOf } from "@keelson/base";
import { median } from "../median.ts";
import { print } from "../print.ts";

export type Place = { readonly directory: string; readonly portBase: number };

/** `id` differs in every call of a run, so it can name what a call creates. */
type Step = (id: number) => Promise<unknown>;

export type Operation = {
  readonly name: string;
  /** Not timed, like `after`. Both get the same `id` as `call`. */
  readonly before?: Step;
  /** Rejects if the operation fails. */
  readonly call: Step;
  readonly after?: Step;
};

export type Subject = {
  readonly name: string;
  /** Adds data until it has `size` times the small input, and returns the operations on that. */
  readonly growTo: (size: number) => Promise<readonly Operation[]>;
  readonly stop: () => Promise<void>;
};

const sizes = [1, 10] as const;
/** An operation is repeated until it has used this time, or this many turns. */
const turnLimits = { ms: 1_000, turns: 40 } as const;
/** The first turn only warms up, unless it takes this long. */
const longTurnMs = 2_000;
const nameWidth = 44;
const cellWidth = 12;

let lastId = 0;

export async function timeSubjects(title: string, subjects: readonly Subject[], only: RegExp): Promise<void> {
  /** By operation: the milliseconds of each subject, at each size. */
  const rows = new Map<string, (number | undefined)[][]>();
  for (const [sizeIndex, size] of sizes.entries()) {
    const lists: (readonly Operation[])[] = [];
    for (const subject of subjects) lists.push(await subject.growTo(size));
    for (const { name } of (lists[0] ?? []).filter((operation) => only.test(operation.name))) {
      const row = rows.get(name) ?? subjects.map(() => sizes.map(() => undefined));
      rows.set(name, row);
      for (const [i, cells] of row.entries()) {
        const operation = lists[i]?.find((one) => one.name === name);
        if (operation === undefined) continue;
        cells[sizeIndex] = await medianMs(operation).catch((error: unknown) => {
          process.stderr.write(`${name} failed on ${subjects[i]?.name} at size ${size}: ${messageOf(error)}\n`);
          process.exitCode = 1;
          return undefined;
        });
      }
    }
  }
  const peer = subjects[1]?.name;
  const peerHeads = peer === undefined ? [] : [peer, "tenfold", "ours/peer"];
  printRow(`${title}, ms`, ["small", "tenfold", "growth", ...peerHeads]);
  for (const [name, [[small, large] = [], [peerSmall, peerLarge] = []]] of rows) {
    const peerCells = peer === undefined ? [] : [peerSmall, peerLarge, ratio(large, peerLarge)];
    printRow(name, [small, large, ratio(large, small), ...peerCells].map(format));
  }
  print("");
}

async function medianMs({ before, call, after }: Operation): Promise<number | undefined> {
  const turn = async (): Promise<number> => {
    const id = ++lastId;
    await before?.(id);
    const startMs = performance.now();
    await call(id);
    const ms = performance.now() - startMs;
    await after?.(id);
    return ms;
  };
  const firstMs = await turn();
  if (firstMs >= longTurnMs) return firstMs;
  const endMs = performance.now() + turnLimits.ms;
  const times: number[] = [];
  do times.push(await turn());
  while (times.length < turnLimits.turns && performance.now() < endMs);
  return median(times);
}

function ratio(above: number | undefined, below: number | undefined): number | undefined {
  return above === undefined || below === undefined ? undefined : above / below;
}

function format(value: number | undefined): string {
  return value === undefined ? "-" : value.toFixed(value < 10 ? 2 : 0);
}

function printRow(name: string, cells: readonly string[]): void {
  print(name.padEnd(nameWidth) + cells.map((cell) => cell.padStart(cellWidth)).join(""));
}
