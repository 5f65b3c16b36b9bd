// The output of a benchmark. Figures go to standard output, where `--runs` reads them; progress goes to standard error.

export function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
