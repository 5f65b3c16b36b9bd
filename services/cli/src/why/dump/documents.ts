// Splits the text of a dump's file into documents. kubectl writes JSON documents one after another, and
// `cluster-info dump` puts logs between them. Pure.
import { isJsonObject, type JsonValue, parseYaml } from "@keelson/api";
import { yamlLengthMax } from "./limits.ts";

/** A container's log between the markers of `kubectl cluster-info dump`. */
export type MarkedLog = Record<"namespace" | "pod" | "container" | "text", string>;

/** Separates the logs from the rest of a text. A log without its last marker reaches to the end. */
export function splitLogs(text: string): { readonly logs: readonly MarkedLog[]; readonly rest: string } {
  const marker = /^==== START (logs for container (\S+) of pod ([^\s/]+)\/(\S+) ====)$/gm;
  const logs: MarkedLog[] = [];
  let rest = "";
  let at = 0;
  for (let match = marker.exec(text); match !== null; match = marker.exec(text)) {
    const [, title, container = "", namespace = "", pod = ""] = match;
    const closing = `==== END ${title}`;
    const found = text.indexOf(closing, marker.lastIndex);
    const end = found < 0 ? text.length : found;
    logs.push({ namespace, pod, container, text: text.slice(marker.lastIndex, end) });
    rest += text.slice(at, match.index);
    at = end + closing.length;
    marker.lastIndex = at;
  }
  return { logs, rest: rest + text.slice(at) };
}

/** The documents of a text whose lines end in LF. One that cannot be parsed is undefined. */
export function* documentsIn(text: string): Iterable<JsonValue | undefined> {
  for (const part of text.split(/^---[ \t]*(?:#.*)?$/m)) {
    if (!/^\s*[{[]/.test(part)) {
      yield yamlByItem(part) ?? yamlOf(part);
      continue;
    }
    // Between two values within one JSON document there would be a comma.
    for (const one of part.split(/(?<=[}\]])\n+(?=[{[])/)) yield jsonOf(one);
  }
}

function jsonOf(text: string): JsonValue | undefined {
  try {
    return JSON.parse(text) as JsonValue;
  } catch {
    return yamlOf(text); // YAML's flow style begins like JSON
  }
}

function yamlOf(text: string): JsonValue | undefined {
  // Troubleshoot redacts with a word that YAML takes for an alias.
  const parsed = parseYaml(text.replaceAll("***HIDDEN***", "HIDDEN"), yamlLengthMax);
  return parsed.ok ? (parsed.value as JsonValue) : undefined;
}

/** The YAML parser needs many times a text's size in memory, so a list as kubectl prints it is parsed item by item. */
function yamlByItem(text: string): JsonValue | undefined {
  const start = text.search(/(?<=^items:\n)- /m);
  if (start < 0) return undefined;
  const length = text.slice(start).search(/^\w/m);
  const end = length < 0 ? text.length : start + length;
  const list = yamlOf(text.slice(0, start) + text.slice(end));
  const items = text
    .slice(start, end)
    .split(/^(?=- )/m)
    .map(yamlOf);
  return isJsonObject(list) && items.every(Array.isArray) ? { ...list, items: items.flat() } : undefined;
}
