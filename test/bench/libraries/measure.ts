// CPU time of an operation, and the table that compares two implementations.
import { median } from "../median.ts";

const rounds = 5;

export function cpuMicros(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

/** The median of several rounds of `count` calls, in µs per call. */
export function microsPerCall(count: number, call: (index: number) => unknown): number {
  const times = Array.from({ length: rounds }, () => {
    const before = cpuMicros();
    for (let i = 0; i < count; i++) call(i);
    return (cpuMicros() - before) / count;
  });
  return median(times) ?? 0;
}

export function printRow(what: string, ...columns: readonly (string | number)[]): void {
  const cells = columns.map((cell) => String(typeof cell === "number" ? Number(cell.toPrecision(3)) : cell));
  process.stdout.write(`${what.padEnd(56)}${cells.map((cell) => cell.padStart(14)).join("")}\n`);
}
