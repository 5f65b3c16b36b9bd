// Checks the options that programs pass to the public libraries. JavaScript ignores an option that a call does not have,
// and treats an empty one as absent, so a typing error could make a fenced write unconditional or a narrow feed wide.
import { closest } from "./closest.ts";

export type OptionRules = {
  /** All options of the call. */
  readonly known: readonly string[];
  /** Advice for options that the call does not have, but that are likely to be passed. */
  readonly misplaced?: Readonly<Record<string, string>>;
  /** Known options that would widen or weaken the call if they were present but empty, each with that consequence. */
  readonly whenEmpty?: Readonly<Record<string, string>>;
};

/**
 * Throws a `TypeError` for an unknown option, for an empty one of `whenEmpty`, and if `options` is neither an object nor
 * undefined. `call` is the function's name, for messages.
 */
export function checkOptions(call: string, options: unknown, rules: OptionRules): void {
  const { known, whenEmpty = {} } = rules;
  if (options === undefined) return;
  if (!isOptionsObject(options))
    throw new TypeError(`the options of ${call} must be an object with any of: ${known.join(", ")}`);
  for (const [name, value] of Object.entries(options)) {
    if (!known.includes(name)) throw new TypeError(`${call} has no option "${name}". ${adviceOn(name, rules)}`);
    if (Object.hasOwn(whenEmpty, name) && isEmpty(value))
      throw new TypeError(
        `the option "${name}" of ${call} is empty, which would mean that ${whenEmpty[name]}. Leave it out if you mean that`,
      );
  }
}

function adviceOn(name: string, { known, misplaced = {} }: OptionRules): string | undefined {
  if (Object.hasOwn(misplaced, name)) return misplaced[name];
  const meant = closest(name, known);
  return meant === undefined ? `Its options are: ${known.join(", ")}` : `Did you mean "${meant}"?`;
}

/** False for arrays, maps, promises, signals and the like, whose contents a call would not see. */
function isOptionsObject(value: unknown): value is object {
  return Object.prototype.toString.call(value) === "[object Object]";
}

function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null || Number.isNaN(value)) return true;
  if (typeof value === "string") return value.trim() === "";
  if (Array.isArray(value)) return value.length === 0;
  return isOptionsObject(value) && Object.values(value).every((field) => field === undefined);
}
