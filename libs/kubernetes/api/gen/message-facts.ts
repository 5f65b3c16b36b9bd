// Makes the field table of protobuf messages from a release's published `generated.proto` files and Go types.
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { readGoTypes, type GoStructs } from "./go-types.ts";
import { shortName, unstable } from "./short-names.ts";

/** Message → field number → JSON name, type, flags (1 repeated, 2 pointer, 4 inline, 8 left out when zero). */
export type Messages = Readonly<
  Record<string, Readonly<Record<string, readonly [json: string, type: string, flags: number]>>>
>;
/** Message → JSON name → the field's feature gates. */
export type GatedFields = ReadonlyMap<string, ReadonlyMap<string, readonly string[]>>;

const folders = [
  "*/v*",
  "pkg/apis/{meta,apiextensions,apiregistration}/v1",
  "pkg/{api/resource,util/intstr,runtime}",
] as const;
/** Types that are only sent to webhooks, and groups that are no longer served. */
const unserved = /^k8s\.io\.api\.(admission|imagepolicy|extensions)\./;

export function readMessages(modules: readonly string[]): { messages: Messages; gated: GatedFields } {
  const messages: Record<string, Messages[string]> = {};
  const gated = new Map<string, Map<string, readonly string[]>>();
  for (const module of modules)
    for (const path of globSync(
      folders.map((folder) => `${folder}/generated.proto`),
      { cwd: module },
    ).sort()) {
      const text = readFileSync(join(module, path), "utf8");
      const prefix = /^package (\S+);$/m.exec(text)?.[1] ?? "";
      if (unserved.test(`${prefix}.`)) continue;
      const structs = readGoTypes(join(module, dirname(path)));
      for (const [, name = "", body = ""] of text.matchAll(/^message (\w+) \{\n(.*?)^\}/gms))
        addMessage(`${prefix}.${name}`, body, structs, messages, gated);
    }
  const needed = new Set<string>();
  for (const name of Object.keys(messages)) if (!unstable.test(name)) addNeeded(name, messages, needed);
  return { messages: Object.fromEntries(Object.entries(messages).filter(([name]) => needed.has(name))), gated };
}

/** Stable messages may reference unstable ones. */
function addNeeded(name: string, messages: Messages, needed: Set<string>): void {
  if (needed.has(name)) return;
  needed.add(name);
  for (const [, type] of Object.values(messages[name] ?? {})) addNeeded(type.replace(/^\{\}/, ""), messages, needed);
}

function addMessage(
  name: string,
  body: string,
  structs: GoStructs,
  messages: Record<string, Messages[string]>,
  gated: Map<string, Map<string, readonly string[]>>,
): void {
  const short = shortName(name);
  const ownPackage = short.slice(0, short.lastIndexOf(".") + 1);
  const struct = structs.get(short.slice(ownPackage.length));
  const rows: Record<string, [string, string, number]> = {};
  const gates = new Map<string, readonly string[]>();
  for (const [, label, type = "", proto = "", number = ""] of body.matchAll(
    /^ {2}(?:(optional|repeated) )?(map<.+>|\S+) (\w+) = (\d+)/gm,
  )) {
    const go = struct?.get(Number(number));
    const json = go?.json === undefined || go.json === "" || go.json === "-" ? proto : go.json;
    const flags =
      (label === "repeated" ? 1 : 0) +
      (go?.pointer === true ? 2 : 0) +
      (go !== undefined && go.json === undefined ? 4 : 0) +
      (go?.omitted === true ? 8 : 0);
    rows[number] = [json, messageType(type, ownPackage), flags];
    if (go !== undefined && go.gates.length > 0) gates.set(json, go.gates);
  }
  messages[short] = rows;
  if (gates.size > 0) gated.set(short, gates);
}

function messageType(type: string, ownPackage: string): string {
  const map = /^map<(\w+), (.+)>$/.exec(type);
  if (map !== null) return `{}${messageType(map[2] as string, ownPackage)}`;
  if (type.startsWith(".")) return shortName(type.slice(1));
  return /^[A-Z]/.test(type) ? ownPackage + type : type;
}
