// Rewrites a command line from the forms that kubectl takes, and that Keelson prints, to those of the flag parser.
import { AppError } from "@keelson/base";
import type { FlagSpec } from "@keelson/process";

/** A letter counts only for a command that has the flag. */
const shortFlags: readonly (readonly [letter: string, name: string])[] = [
  ["A", "all-namespaces"],
  ["c", "container"],
  ["d", "delete"],
  ["f", "filename"],
  ["f", "follow"],
  ["k", "kustomize"],
  ["l", "selector"],
  ["n", "namespace"],
  ["o", "output"],
  ["p", "patch"],
  ["R", "recursive"],
  ["y", "yes"],
];

export function isHelpFlag(word: string): boolean {
  return /^--?(help|h)$/.test(word);
}

/** Gives every known flag the form `--name` or `--name=value`: `-n shop`, `-nshop`, `-Ap` and `-namespace shop`. */
export function withLongFlags(flags: FlagSpec, words: readonly string[]): readonly string[] {
  const result: string[] = [];
  for (let at = 0; at < words.length; at++) {
    const word = words[at] as string;
    if (word === "--") return [...result, ...words.slice(at)];
    const spelled = longForms(flags, word);
    const last = spelled.at(-1) ?? "";
    const flag = last.startsWith("--") && Object.hasOwn(flags, last.slice(2)) ? flags[last.slice(2)] : undefined;
    const takesNext = flag !== undefined && flag.kind !== "bool" && at + 1 < words.length;
    result.push(...spelled.slice(0, -1), takesNext ? `${last}=${words[++at]}` : last);
  }
  return result;
}

function longForms(flags: FlagSpec, word: string): readonly string[] {
  // An object as Keelson prints it, pasted in quotes.
  const [, object, namespace] = /^([^\s/-][^\s/]*\/\S+) -n (\S+)$/.exec(word) ?? [];
  if (object !== undefined && Object.hasOwn(flags, "namespace")) return [object, `--namespace=${namespace}`];
  if (!/^-[a-z]/i.test(word)) return [word];
  if (Object.hasOwn(flags, word.slice(1).split("=")[0] ?? "")) return [`-${word}`];
  const forms: string[] = [];
  for (let at = 1; at < word.length; at++) {
    const [, name] =
      shortFlags.find(([letter, long]) => letter === word.charAt(at) && Object.hasOwn(flags, long)) ?? [];
    if (name === undefined) return [word];
    const rest = word.slice(at + 1);
    if (rest !== "" && (flags[name]?.kind !== "bool" || rest.startsWith("=")))
      return [...forms, `--${name}=${rest.replace(/^=/, "")}`];
    forms.push(`--${name}`);
  }
  return forms;
}

/** Keelson prints a space between a date and a time, at which the shell splits them. */
export function withWholeTimes(argv: readonly string[]): readonly string[] {
  const words: string[] = [];
  for (const word of argv) {
    const isTimeOfDate = /^\d\d:\d\d(?::[\d.]+)?$/.test(word) && /(?:^|=)\d{4}-\d\d-\d\d$/.test(words.at(-1) ?? "");
    words.push(isTimeOfDate ? `${words.pop()} ${word}` : word);
  }
  return words;
}

/** Flags that choose a cluster or its history. */
const targetFlagNames = ["data-dir", "root", "kubeconfig", "context", "endpoints", "recording"];

/** Throws AppError `cli.usage` for `--data-dir=` and its like: an unset shell variable must not select a default. */
export function rejectEmptyTarget(flags: FlagSpec, words: readonly string[]): void {
  const own = words.includes("--") ? words.slice(0, words.indexOf("--")) : words;
  const empty = targetFlagNames.find((name) => Object.hasOwn(flags, name) && own.includes(`--${name}=`));
  if (empty !== undefined) throw new AppError("cli.usage", `--${empty} is empty`);
}

/** Throws AppError `cli.usage` if any flag was given an empty value, for a command in which that would select everything. */
export function rejectEmptyFlags(parsed: { readonly values: object; readonly given: ReadonlySet<string> }): void {
  const [empty] =
    Object.entries(parsed.values).find(([name, value]) => parsed.given.has(name) && String(value) === "") ?? [];
  if (empty !== undefined) throw new AppError("cli.usage", `--${empty} is empty`);
}

export type Formatted = {
  readonly argv: readonly string[];
  /** The command prints JSON, which is to be shown as YAML. */
  readonly isYaml: boolean;
};

const formatFlags = {
  output: { kind: "string", default: undefined, help: "" },
  json: { kind: "bool", default: false, help: "" },
} as const satisfies FlagSpec;

/** Turns `-o FORMAT` into the command's own way of asking for JSON, if it has one. Throws AppError `cli.usage`. */
export function withOutputFormat(flags: FlagSpec, argv: readonly string[]): Formatted {
  const jsonFlag = jsonFlagOf(flags);
  if (jsonFlag === undefined) return { argv: withLongFlags(flags, argv), isYaml: false };
  const words = withLongFlags({ ...formatFlags, ...flags }, argv);
  const end = words.includes("--") ? words.indexOf("--") : words.length;
  const own = words.slice(0, end);
  const isFormat = (word: string): boolean => /^--output(?:=|$)/.test(word);
  const format = own.findLast(isFormat)?.slice("--output=".length).toLowerCase();
  const common = ["json", "yaml", "text", "wide"];
  const { output } = flags;
  const special = (output?.kind === "string" ? (output.oneOf ?? []) : []).filter((name) => !common.includes(name));
  if (format !== undefined && ![...common, ...special].includes(format)) {
    const formats = ["json", "yaml", ...special].join(", ");
    throw new AppError("cli.usage", `-o must be ${formats} or wide, not ${JSON.stringify(format)}`);
  }
  if (own.includes("--json") && format !== undefined && format !== "json" && format !== "yaml")
    throw new AppError("cli.usage", `--json cannot be combined with -o ${format}`);
  const others = own.filter((word) => !isFormat(word)).map((word) => (word === "--json" ? jsonFlag : word));
  const json = format === "json" || format === "yaml" ? [jsonFlag] : [];
  const chosen = special.filter((name) => name === format).map((name) => `--output=${name}`);
  return { argv: [...others, ...json, ...chosen, ...words.slice(end)], isYaml: format === "yaml" };
}

/** Undefined also if the command's `--output` means something else, such as a file. */
function jsonFlagOf({ json, output }: FlagSpec): string | undefined {
  if (output === undefined) return json === undefined ? undefined : "--json";
  return output.kind === "string" && output.oneOf?.includes("json") === true ? "--output=json" : undefined;
}

/** Splits off the flags that kubectl also takes before its command: `keelson -n shop log`. */
export function splitLeadingFlags(argv: readonly string[]): {
  readonly leading: readonly string[];
  readonly rest: readonly string[];
} {
  let at = 0;
  while (at < argv.length) {
    const [flag, value] =
      /^(?:-[no]|--(?:namespace|output|kubeconfig|context|as|data-dir)(?==|$))(.*)$/s.exec(argv[at] ?? "") ?? [];
    if (flag === undefined) break;
    at += value === "" ? 2 : 1;
  }
  return { leading: argv.slice(0, at), rest: argv.slice(at) };
}

/** Returns the error for a wrong command line. */
export function usageError(...problems: readonly string[]): AppError {
  return new AppError("cli.usage", problems.join("; "));
}
