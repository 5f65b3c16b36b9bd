// Command-line flags in the ways that pods write them: `--port=80`, `--port 80`, `--http=false`, `--tcp`, `-t 10`.
import { fatal } from "./go-text.ts";

type Value = string | number | boolean;
type Widened<T> = T extends boolean ? boolean : T extends number ? number : string;

/** Flags by their defaults, whose types say how a value is read; ends the process at a flag that is not known. */
export function parseFlags<const T extends Readonly<Record<string, Value>>>(
  args: readonly string[],
  defaults: T,
  letters: Readonly<Record<string, keyof T & string>> = {},
): { readonly flags: { readonly [K in keyof T]: Widened<T[K]> }; readonly operands: readonly string[] } {
  const flags: Record<string, Value> = { ...defaults };
  const operands: string[] = [];
  const rest = [...args];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const match = /^(--?)([^=]+)(?:=(.*))?$/s.exec(arg);
    if (match === null) {
      operands.push(arg);
      continue;
    }
    const [, dashes, written = "", inline] = match;
    const name = dashes === "-" ? (letters[written] ?? written) : written;
    const known = flags[name];
    if (known === undefined) fatal(`unknown flag: ${arg}`);
    const text = inline ?? (typeof known === "boolean" ? "true" : rest.shift());
    if (text === undefined) fatal(`flag needs an argument: ${arg}`);
    flags[name] = parse(name, text, known);
  }
  return { flags: flags as { [K in keyof T]: Widened<T[K]> }, operands };
}

function parse(name: string, text: string, like: Value): Value {
  if (typeof like === "string") return text;
  if (typeof like === "number" && /^-?\d+$/.test(text)) return Number(text);
  if (typeof like === "boolean" && /^(true|false)$/i.test(text)) return text.toLowerCase() === "true";
  return fatal(`invalid argument ${JSON.stringify(text)} for "--${name}" flag`);
}
