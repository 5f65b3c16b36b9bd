// The command line of a benchmark.
import { type FlagSpec, flagsHelp, type FlagValues, parseFlags } from "@keelson/process";
import { print } from "./print.ts";

/** With `--help`, prints the flags and returns undefined. Throws RangeError for anything but valid flags. */
export function readFlags<Spec extends FlagSpec>(
  benchmark: string,
  flags: Spec,
  args: readonly string[],
): FlagValues<Spec> | undefined {
  if (args.includes("--help")) {
    print(`npm run bench -- ${benchmark} [FLAGS]\n${flagsHelp(flags)}`);
    return undefined;
  }
  const parsed = parseFlags(flags, { argv: args });
  if (!parsed.ok) throw new RangeError(parsed.problems.join("; "));
  if (parsed.positional.length > 0) throw new RangeError(`unexpected argument: ${parsed.positional.join(" ")}`);
  return parsed.values;
}
