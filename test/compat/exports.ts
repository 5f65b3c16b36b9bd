// What a package exports, read from its sources: names, and for functions how many arguments they need and take.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

/**
 * Lines such as `function must 1..2`. A class is followed by its constructor and public methods: `function Queue.add 1..1`.
 * Types are left out, since they ask nothing of a running program.
 */
export function exportsOf(entry: string): readonly string[] {
  const text = readFileSync(entry, "utf8");
  const lines = ownExports(codeOf(text));
  const exportsIn = (from: string): readonly string[] => exportsOf(createRequire(entry).resolve(from));
  for (const [, name] of text.matchAll(/^export \* as (\w+) from/gm)) lines.push(`const ${name}`);
  for (const [, from = ""] of text.matchAll(/^export \* from "((?:\.\.?|@keelson)\/[^"]+)";/gm))
    lines.push(...exportsIn(from));
  for (const [, list = "", from = ""] of text.matchAll(/^export \{([^}]*)\} from "([^"]+)";/gm)) {
    // A name may have moved to another package of ours; what others make is theirs to keep.
    if (!/^(?:\.|@keelson\/)/.test(from)) continue;
    const there = Map.groupBy(exportsIn(from), (line) => line.split(/[ .]/)[1]);
    for (const name of codeOf(list).split(",")) {
      const [original = "", renamed = original] = name.trim().split(" as ");
      for (const line of there.get(original) ?? []) lines.push(line.replace(` ${original}`, ` ${renamed}`));
    }
  }
  return lines;
}

/** The methods of an exported interface, in the same form. */
export function interfaceOf(path: string, name: string): readonly string[] {
  const text = codeOf(readFileSync(path, "utf8"));
  const at = text.indexOf(`export interface ${name} `);
  return at < 0 ? [] : methodsOf(text.slice(at), name);
}

/** Without comments and the contents of strings, whose brackets and commas mean nothing. */
function codeOf(text: string): string {
  return text.replaceAll(/"(?:[^"\\\n]|\\.)*"|\/\*\*[^]*?\*\/|(?<=\s)\/\/ .*/g, (part) =>
    part[0] === '"' ? '""' : "",
  );
}

function ownExports(text: string): string[] {
  const declared = /^export (?:abstract )?(?:async )?(function\*?|class|const) (\w+)/gm;
  return [...text.matchAll(declared)].flatMap((match) => {
    const [whole, kind = "", name = ""] = match;
    if (kind === "const") return [`const ${name}`];
    if (kind === "class") return [`class ${name}`, ...methodsOf(text.slice(match.index), name)];
    return [functionLine(name, parametersOf(text, match.index + whole.length))];
  });
}

/** `text` begins with a class or an interface. The formatter indents its members, and nothing else, by two spaces. */
function methodsOf(text: string, owner: string): readonly string[] {
  const body = text.slice(0, text.search(/^\}|^export .*\{\}$/m));
  return [...body.matchAll(/^ {2}(?:static )?(?:override )?(?:async )?\*?(\w+)(?=[(<])/gm)].map((match) =>
    functionLine(`${owner}.${match[1]}`, parametersOf(body, match.index + match[0].length)),
  );
}

function functionLine(name: string, parameters: readonly string[]): string {
  const needed = parameters.filter((parameter) => !isOptional(parameter)).length;
  const rest = parameters.at(-1)?.startsWith("...") === true;
  return `function ${name} ${needed}..${rest ? "" : parameters.length}`;
}

/** The parameters of a function whose name ends at `from`. */
function parametersOf(text: string, from: number): readonly string[] {
  const found: string[] = [];
  let start = from;
  if (text[start] === "<") start = endOfBrackets(text, start);
  const end = endOfBrackets(text, start) - 1;
  let begin = start + 1;
  for (let at = begin; at <= end; at++) {
    if (at === end || text[at] === ",") {
      const parameter = text.slice(begin, at).trim();
      if (parameter !== "") found.push(parameter);
      begin = at + 1;
    } else if (isOpening(text, at)) at = endOfBrackets(text, at) - 1;
  }
  return found;
}

function isOptional(parameter: string): boolean {
  if (parameter.startsWith("...")) return true;
  const head = isOpening(parameter, 0) ? parameter.slice(endOfBrackets(parameter, 0)) : parameter;
  return /^\w*\?/.test(head) || /[^=!<>]=[^=>]/.test(withoutBrackets(head));
}

function withoutBrackets(text: string): string {
  let bare = "";
  for (let at = 0; at < text.length; at++) {
    if (isOpening(text, at)) at = endOfBrackets(text, at) - 1;
    else bare += text[at];
  }
  return bare;
}

function isOpening(text: string, at: number): boolean {
  return "([{<".includes(text[at] ?? " ");
}

/** Behind the bracket that closes the one at `at`. An arrow's `>` closes nothing. */
function endOfBrackets(text: string, at: number): number {
  let depth = 0;
  for (let i = at; i < text.length; i++) {
    if (isOpening(text, i)) depth++;
    else if (")]}>".includes(text[i] as string) && !(text[i] === ">" && text[i - 1] === "=") && --depth === 0)
      return i + 1;
  }
  throw new Error(`a bracket is never closed: ${text.slice(at, at + 60)}`);
}
