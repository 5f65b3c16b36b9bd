// Does nothing until it is told to end, so that others can run commands in its container.
import { print } from "./go-text.ts";

/** Longest delay that a timer takes: about 24 days. */
const LONG_MS = 2 ** 31 - 1;

export function run(): void {
  print("Paused");
  setInterval(() => undefined, LONG_MS);
}
