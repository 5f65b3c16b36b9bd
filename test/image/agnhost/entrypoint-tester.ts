// Prints the command line it was started with.
import { print } from "./go-text.ts";

export function run(args: readonly string[]): void {
  print(`[${[process.argv[1], "entrypoint-tester", ...args].join(" ")}]`);
}
