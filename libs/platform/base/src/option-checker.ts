// Checks the options that programs pass to the public libraries. JavaScript ignores an option that a call does not have,
// and treats an empty one as absent, so a typing error could make a fenced write unconditional or a narrow feed wide.
import { closest } from "./closest.ts";

export type OptionRules = {
  /** All options of the call. Any other gets a warning, not an error, because earlier releases accepted it. */
  readonly known: readonly string[];
  /** Options that the call does not have and must not ignore, each with advice. They are a `TypeError`. */
  readonly rejected?: Readonly<Record<string, string>>;
  /** Known options that widen or weaken the call if they are present but empty, each with that consequence. They get a warning. */
  readonly whenEmpty?: Readonly<Record<string, string>>;
};

/** `call` is the function's name, for messages. Throws a `TypeError` for a rejected option, and if `options` is no object. */
export type OptionChecker = (call: string, options: unknown, rules: OptionRules) => void;

/** Beyond this many different warnings, the checker forgets which ones it has given. */
const rememberedWarningsMax = 1_000;

/** The checker passes each distinct warning to `warn` once, so that a call in a loop does not flood the log. */
export function createOptionChecker(warn: (message: string) => void): OptionChecker {
  const warned = new Set<string>();
  const warnOnce = (message: string): void => {
    if (warned.has(message)) return;
    if (warned.size === rememberedWarningsMax) warned.clear();
    warned.add(message);
    warn(message);
  };
  return (call, options, { known, rejected = {}, whenEmpty = {} }) => {
    if (options === undefined) return;
    if (!isOptionsObject(options))
      throw new TypeError(`the options of ${call} must be an object with any of: ${known.join(", ")}`);
    const given = Object.entries(options);
    const [misplaced] = given.find(([name, value]) => Object.hasOwn(rejected, name) && value !== undefined) ?? [];
    if (misplaced !== undefined) throw new TypeError(`${call} has no option "${misplaced}": ${rejected[misplaced]}`);
    for (const [name, value] of given) {
      if (!known.includes(name)) {
        const meant = closest(name, known);
        const advice = meant === undefined ? `Its options are: ${known.join(", ")}` : `Did you mean "${meant}"?`;
        warnOnce(`${call} ignores the unknown option "${name}". ${advice}`);
      } else if (Object.hasOwn(whenEmpty, name) && isEmpty(value)) {
        warnOnce(`the option "${name}" of ${call} is empty, so ${whenEmpty[name]}. Leave it out if you mean that`);
      }
    }
  };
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
