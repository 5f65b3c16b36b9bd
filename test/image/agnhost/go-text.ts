// Text as Go programs print it: what tests compare with was written for them.
import { writeSync } from "node:fs";

/** A line on standard output, written before the next statement runs: the process may end right after it. */
export function print(line: string): void {
  writeSync(1, `${line}\n`);
}

/** A line of Go's package log, on standard error. */
export function log(message: string): void {
  const now = new Date().toISOString();
  writeSync(2, `${now.slice(0, 10).replaceAll("-", "/")} ${now.slice(11, 19)} ${message}\n`);
}

export function fatal(message: string): never {
  log(message);
  process.exit(1);
}

/** The verb %q. */
export function quoted(text: string): string {
  return JSON.stringify(text);
}

/** How fs.FileMode prints itself: `-rw-r--r--`, `drwxrwxrwx`, `dtrwxrwxrwx`. */
export function fileMode(mode: number): string {
  const types: Readonly<Record<number, string>> = {
    0o040000: "d",
    0o120000: "L",
    0o060000: "D",
    0o010000: "p",
    0o140000: "S",
    0o020000: "Dc",
  };
  const marks = [
    types[mode & 0o170000] ?? "",
    mode & 0o4000 ? "u" : "",
    mode & 0o2000 ? "g" : "",
    mode & 0o1000 ? "t" : "",
  ].join("");
  return `${marks === "" ? "-" : marks}${permissions(mode)}`;
}

function permissions(mode: number): string {
  return Array.from("rwxrwxrwx", (letter, i) => (mode & (0o400 >> i) ? letter : "-")).join("");
}

const unitsMs: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
};

/** Milliseconds of a Go duration such as `1m30s`; undefined where it is none. */
export function parseDuration(text: string): number | undefined {
  if (text === "0") return 0;
  if (!/^[+-]?(\d+(\.\d*)?(ns|us|µs|ms|s|m|h))+$/.test(text)) return undefined;
  const parts = [...text.matchAll(/(\d+(?:\.\d*)?)(ns|us|µs|ms|s|m|h)/g)];
  const sum = parts.reduce(
    (total, [, amount, unit]) => total + Number(amount) * (unitsMs[unit as string] as number),
    0,
  );
  return text.startsWith("-") ? -sum : sum;
}

/** What Go says of a failed system call: `open /a: no such file or directory`. */
export function errorText(thrown: unknown): string {
  if (!(thrown instanceof Error)) return String(thrown);
  const { syscall, path } = thrown as NodeJS.ErrnoException;
  const reason = /^[A-Z0-9]+: ([^,]+),/.exec(thrown.message)?.[1];
  return reason === undefined || syscall === undefined ? thrown.message : `${syscall} ${path ?? ""}: ${reason}`;
}
