// Reads from the Go API types what protobuf does not say about a field: its JSON name, whether it is a pointer, whether
// it has omitempty, and its feature gates.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

export type GoField = {
  /** Undefined where the members of an embedded struct belong to the parent. */
  readonly json: string | undefined;
  readonly pointer: boolean;
  readonly omitted: boolean;
  readonly gates: readonly string[];
};

/** Struct → protobuf field number → field. */
export type GoStructs = ReadonlyMap<string, ReadonlyMap<number, GoField>>;

export function readGoTypes(folder: string): GoStructs {
  const structs = new Map<string, Map<number, GoField>>();
  for (const file of globSync("*.go", { cwd: folder }).sort())
    if (!/_test\.go$|^zz_|^generated/.test(file)) readFile(readFileSync(join(folder, file), "utf8"), structs);
  return structs;
}

function readFile(text: string, structs: Map<string, Map<number, GoField>>): void {
  let fields: Map<number, GoField> | undefined;
  let gates: string[] = [];
  for (const line of text.split("\n")) {
    const [, struct] = /^type (\w+) struct \{/.exec(line) ?? [];
    if (struct !== undefined) structs.set(struct, (fields = new Map<number, GoField>()));
    else if (line === "}") fields = undefined;
    if (fields === undefined) continue;
    const [, gate] = /^\t\/\/ *\+featureGate=(\S+)/.exec(line) ?? [];
    if (gate !== undefined) gates.push(...gate.split(","));
    const [, declared = "", tags] = /^\t([^/`]+)`(.*)`/.exec(line) ?? [];
    if (tags === undefined) continue;
    const number = Number(/protobuf:"[^,"]*,(\d+)/.exec(tags)?.[1]);
    if (number > 0) fields.set(number, fieldOf(declared.trim(), /json:"([^"]*)"/.exec(tags)?.[1] ?? "", gates));
    gates = [];
  }
}

function fieldOf(declared: string, json: string, gates: readonly string[]): GoField {
  const [name = "", ...options] = json.split(",");
  const words = declared.split(/\s+/);
  const type = words.at(-1) ?? "";
  return {
    json: words.length === 1 && name === "" ? undefined : name,
    pointer: type.startsWith("*"),
    omitted: options.includes("omitempty"),
    gates,
  };
}
