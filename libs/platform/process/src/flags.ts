// The flag parser of every binary: a table of flags in, typed values or all problems out. It accepts Go's forms:
// `--name value`, `--name=value`, `-name`, `--bool`, and durations such as `1m30s`; and `--no-bool`. A flag may also
// come from the environment as PREFIX_NAME. The command line takes precedence.
import { parseDuration } from "@keelson/base";

type Common = { readonly help: string; readonly env?: string; readonly deprecated?: string };

type IntegerFlag = {
  readonly kind: "int";
  readonly default: number;
  readonly min?: number;
  readonly max?: number;
  /** A value outside the bounds is replaced by the nearest bound, with a warning, instead of being rejected. */
  readonly clamp?: boolean;
};

export type Flag =
  | (Common & { readonly kind: "string"; readonly default: string | undefined; readonly oneOf?: readonly string[] })
  | (Common & { readonly kind: "list"; readonly default: readonly string[] })
  | (Common & { readonly kind: "bool"; readonly default: boolean })
  | (Common & IntegerFlag)
  /** Milliseconds; a bare number is read in `unit`. `hasDays` also allows whole days, as in `30d`. */
  | (Common & {
      readonly kind: "duration";
      readonly default: number;
      readonly unit?: "ms" | "s";
      readonly hasDays?: boolean;
    });

export type FlagSpec = Readonly<Record<string, Flag>>;

type ValueOf<F extends Flag> = F extends { kind: "string"; default: string }
  ? string
  : F extends { kind: "string" }
    ? string | undefined
    : F extends { kind: "list" }
      ? readonly string[]
      : F extends { kind: "bool" }
        ? boolean
        : number;

export type FlagValues<Spec extends FlagSpec> = { readonly [Name in keyof Spec]: ValueOf<Spec[Name]> };

export type FlagsResult<Spec extends FlagSpec> =
  | {
      readonly ok: true;
      readonly values: FlagValues<Spec>;
      readonly positional: readonly string[];
      /** Names that were given, on the command line or by the environment. */
      readonly given: ReadonlySet<string>;
      readonly warnings: readonly string[];
    }
  | { readonly ok: false; readonly problems: readonly string[] };

export type FlagSources = {
  readonly argv: readonly string[];
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** `ETCD` makes `--data-dir` readable as ETCD_DATA_DIR. */
  readonly envPrefix?: string;
  /** Values from a configuration file, by flag name. They have the lowest precedence. */
  readonly file?: Readonly<Record<string, string>>;
};

/** Reads flags by `spec`; every unknown flag and malformed value is one problem. */
export function parseFlags<const Spec extends FlagSpec>(spec: Spec, sources: FlagSources): FlagsResult<Spec> {
  const problems: string[] = [];
  const warnings: string[] = [];
  const raw = new Map<string, string>();
  for (const [name, value] of Object.entries(sources.file ?? {})) {
    if (Object.hasOwn(spec, name)) raw.set(name, value);
    else problems.push(`unknown setting in the configuration file: ${name}`);
  }
  for (const name of Object.keys(spec)) {
    const fromEnvironment = sources.env?.[environmentName(name, spec[name], sources.envPrefix)];
    if (fromEnvironment !== undefined) raw.set(name, fromEnvironment);
  }
  const fromArguments = new Map<string, string>();
  const positional = readArguments(spec, sources.argv, fromArguments, problems);
  for (const [name, value] of fromArguments) raw.set(name, value);
  const values: Record<string, unknown> = Object.create(null) as Record<string, unknown>;
  for (const [name, flag] of Object.entries(spec)) {
    const text = raw.get(name);
    if (text !== undefined && flag.deprecated !== undefined)
      warnings.push(`--${name} is deprecated: ${flag.deprecated}`);
    values[name] = text === undefined ? flag.default : readValue(name, flag, text, { problems, warnings });
  }
  if (problems.length > 0) return { ok: false, problems };
  return { ok: true, values: values as FlagValues<Spec>, positional, given: new Set(raw.keys()), warnings };
}

/** One paragraph of `--help`: a line per flag with its environment variable and default. */
export function flagsHelp(spec: FlagSpec): string {
  const names = Object.keys(spec).sort();
  const width = Math.min(34, Math.max(...names.map((name) => name.length)) + 4);
  return names
    .map((name) => {
      const flag = spec[name] as Flag;
      const shown = flag.kind === "duration" ? shortDuration(flag.default, flag.hasDays) : String(flag.default ?? "");
      const variable = flag.env === undefined ? "" : ` [$${flag.env}]`;
      return `  ${`--${name}`.padEnd(width)} ${flag.help}${variable}${shown === "" ? "" : ` (default ${shown})`}`;
    })
    .join("\n");
}

function shortDuration(ms: number, hasDays = false): string {
  const dayMs = 24 * 3_600_000;
  if (hasDays && ms > dayMs && ms % dayMs === 0) return `${ms / dayMs}d`;
  const [unit, length] = (
    [
      ["h", 3_600_000],
      ["m", 60_000],
      ["s", 1_000],
    ] as const
  ).find(([, size]) => ms % size === 0 && (ms > 0 || size === 1_000)) ?? ["ms", 1];
  return `${ms / length}${unit}`;
}

function environmentName(name: string, flag: Flag | undefined, prefix: string | undefined): string {
  if (flag?.env !== undefined) return flag.env;
  return prefix === undefined ? "" : `${prefix}_${name.toUpperCase().replaceAll("-", "_")}`;
}

function readArguments(
  spec: FlagSpec,
  argv: readonly string[],
  raw: Map<string, string>,
  problems: string[],
): readonly string[] {
  const positional: string[] = [];
  for (let i = 0; i < argv.length; i++) {
    const argument = argv[i] as string;
    if (argument === "--") return [...positional, ...argv.slice(i + 1)];
    if (!argument.startsWith("-") || argument === "-") {
      positional.push(argument);
      continue;
    }
    const body = argument.replace(/^--?/, "");
    const equals = body.indexOf("=");
    const name = equals < 0 ? body : body.slice(0, equals);
    const flag = Object.hasOwn(spec, name) ? spec[name] : undefined;
    const negated = name.replace(/^no-/, "");
    if (flag === undefined && Object.hasOwn(spec, negated) && spec[negated]?.kind === "bool") {
      if (equals < 0) raw.set(negated, "false");
      else problems.push(`--${name} takes no value`);
    } else if (flag === undefined) {
      problems.push(`unknown flag: --${name}`);
      // Its value, if it has one, is not a positional argument.
      if (equals < 0 && argv[i + 1]?.startsWith("-") === false) i++;
    } else if (equals >= 0) raw.set(name, join(flag, raw.get(name), body.slice(equals + 1)));
    else if (flag.kind === "bool") raw.set(name, "true");
    else if (i + 1 < argv.length) raw.set(name, join(flag, raw.get(name), argv[++i] as string));
    else problems.push(`flag needs a value: --${name}`);
  }
  return positional;
}

function join(flag: Flag, before: string | undefined, value: string): string {
  return flag.kind === "list" && before !== undefined ? `${before},${value}` : value;
}

type Findings = { readonly problems: string[]; readonly warnings: string[] };

function readValue(name: string, flag: Flag, text: string, findings: Findings): unknown {
  const { problems } = findings;
  switch (flag.kind) {
    case "string":
      if (flag.oneOf !== undefined && !flag.oneOf.includes(text)) {
        problems.push(`--${name} must be one of ${flag.oneOf.join(", ")}, not "${text}"`);
      }
      return text;
    case "list":
      return text
        .split(",")
        .map((item) => item.trim())
        .filter((item) => item !== "");
    case "bool":
      if (!/^(true|false|1|0|t|f)$/i.test(text)) problems.push(`--${name} must be true or false, not "${text}"`);
      return /^(true|1|t)$/i.test(text);
    case "int":
      return readInteger(name, flag, text, findings);
    case "duration": {
      const count = parseInteger(text);
      const bare = count >= 0 ? count * (flag.unit === "s" ? 1000 : 1) : undefined;
      const inHours = flag.hasDays === true ? text.replace(/^(\d+)d/i, (_, days) => `${Number(days) * 24}h`) : text;
      const ms = flag.unit === undefined ? parseDuration(inHours) : (bare ?? parseDuration(inHours));
      const examples = flag.hasDays === true ? "90m, 12h or 30d" : "500ms or 1m30s";
      if (ms === undefined) problems.push(`--${name} must be a duration such as ${examples}, not "${text}"`);
      return ms ?? flag.default;
    }
  }
}

/** Go's integer syntax: a sign, a base prefix and underscores between digits. A leading zero alone is decimal. */
function parseInteger(text: string): number {
  const [, sign, digits] = /^([+-]?)(\d+(?:_\d+)*|0[xob](?:_?[\da-f])+)$/i.exec(text) ?? [];
  const magnitude = Number(digits?.replaceAll("_", ""));
  return sign === "-" ? 0 - magnitude : magnitude;
}

function readInteger(name: string, flag: IntegerFlag, text: string, { problems, warnings }: Findings): number {
  const value = parseInteger(text);
  const { min = Number.MIN_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER } = flag;
  if (value >= min && value <= max) return value;
  if (flag.clamp === true && !Number.isNaN(value)) {
    const nearest = value < min ? min : max;
    warnings.push(`--${name}=${text} is ${value < min ? "below the minimum" : "above the maximum"}; using ${nearest}`);
    return nearest;
  }
  const bounds = flag.min === undefined && flag.max === undefined ? "" : ` from ${min} to ${max}`;
  problems.push(`--${name} must be a whole number${bounds}, not "${text}"`);
  return flag.default;
}
