// Parses `nft --json --numeric list table` into the ledger's form, to detect changes by other programs and to preserve
// session affinity.
import { isRecord, jsonFields } from "@keelson/base";
import { readAddress } from "../addresses.ts";
import { affinityPrefix } from "./affinity.ts";

export type TableListing = {
  /** `container key` → value, as in the rules of Services. Empty when only the outline was listed. */
  readonly elements: ReadonlyMap<string, string>;
  /** How many rules each chain has. */
  readonly chains: ReadonlyMap<string, number>;
  /** Session affinity entries by set, as elements with their remaining time. */
  readonly clients: ReadonlyMap<string, readonly string[]>;
};

type Json = Readonly<Record<string, unknown>>;

/** Undefined if the text is not a listing. */
export function readListing(text: string): TableListing | undefined {
  const objects = itemsOf(jsonFields(text)["nftables"]);
  if (objects.length === 0) return undefined;
  const elements = new Map<string, string>();
  const chains = new Map<string, number>();
  const clients = new Map<string, readonly string[]>();
  for (const object of objects) {
    const { chain, rule, map, set } = object;
    if (isRecord(chain)) chains.set(String(chain["name"]), 0);
    if (isRecord(rule)) chains.set(String(rule["chain"]), (chains.get(String(rule["chain"])) ?? 0) + 1);
    const container = isRecord(map) ? map : isRecord(set) ? set : undefined;
    if (container === undefined) continue;
    const [name, items] = [String(container["name"]), container["elem"]];
    if (!Array.isArray(items)) continue;
    if (name.startsWith(affinityPrefix)) clients.set(name, items.flatMap(clientOf));
    else for (const item of items) addElement(elements, name, item, isRecord(map));
  }
  return { elements, chains, clients };
}

function addElement(elements: Map<string, string>, container: string, item: unknown, isMap: boolean): void {
  const [key, value] = isMap && Array.isArray(item) ? [item[0], valueOf(item[1])] : [item, ""];
  elements.set(`${container} ${textOf(key)}`, value);
}

/** A verdict, or an endpoint. */
function valueOf(value: unknown): string {
  if (!isRecord(value)) return textOf(value);
  const goto = value["goto"];
  if (isRecord(goto)) return `goto ${String(goto["target"])}`;
  return "drop" in value ? "drop" : textOf(value);
}

function textOf(key: unknown): string {
  if (!isRecord(key)) return readAddress(String(key))?.text ?? String(key);
  const { concat, prefix } = key;
  if (Array.isArray(concat)) return concat.map(textOf).join(" . ");
  return isRecord(prefix) ? `${textOf(prefix["addr"])}/${String(prefix["len"])}` : JSON.stringify(key);
}

function clientOf(item: unknown): readonly string[] {
  const element = isRecord(item) ? item["elem"] : undefined;
  if (!isRecord(element)) return [];
  const { val, timeout, expires } = element;
  const isWhole = typeof val === "string" && typeof timeout === "number" && typeof expires === "number" && expires > 0;
  return isWhole ? [`${val} timeout ${timeout}s expires ${expires}s`] : [];
}

function itemsOf(value: unknown): readonly Json[] {
  return Array.isArray(value) ? value.filter(isRecord) : [];
}
