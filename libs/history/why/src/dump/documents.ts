// Splits the text of a dump's file into documents. kubectl writes JSON documents one after another, and
// `cluster-info dump` puts logs between them. A file may fill much of the memory, so its text has one character for each
// byte of UTF-8, and the items of a list are decoded and parsed one at a time. Pure.
import { isJsonObject, type JsonValue, parseYaml, parseExactJson } from "@keelson/api";
import { yamlLengthMax } from "./limits.ts";

/** A container's log between the markers of `kubectl cluster-info dump`. */
export type MarkedLog = Record<"namespace" | "pod" | "container" | "text", string>;

/** A document. If `items` is set, they have been taken out of the `value`. What cannot be parsed is undefined. */
export type Document = { readonly value: JsonValue | undefined; readonly items?: Iterable<JsonValue | undefined> };

/** Separates the logs from the texts between them. A log without its last marker reaches to the end. */
export function splitLogs(text: string): { readonly logs: readonly MarkedLog[]; readonly rest: readonly string[] } {
  const marker = /^==== START (logs for container (\S+) of pod ([^\s/]+)\/(\S+) ====)$/gm;
  const logs: MarkedLog[] = [];
  const rest: string[] = [];
  let at = 0;
  for (let match = marker.exec(text); match !== null; match = marker.exec(text)) {
    const [, title, container = "", namespace = "", pod = ""] = match;
    const closing = `==== END ${title}`;
    const found = text.indexOf(closing, marker.lastIndex);
    const end = found < 0 ? text.length : found;
    logs.push({ namespace, pod, container, text: text.slice(marker.lastIndex, end) });
    rest.push(text.slice(at, match.index));
    at = end + closing.length;
    marker.lastIndex = at;
  }
  return { logs, rest: [...rest, text.slice(at)] };
}

/** The line between YAML documents, and the lines that kubectl adds to its output. */
const separator = /^(?:---[ \t]*(?:#.*)?|Cluster info dumped to .*|Warning: .*|No resources found.*)$/m;

/** The documents of a text whose lines end in LF. */
export function* documentsIn(text: string): Iterable<Document> {
  for (const part of text.split(separator)) {
    if (!/^\s*[{[]/.test(part)) {
      yield yamlByItem(part) ?? { value: yamlOf(part) };
      continue;
    }
    // Between two values within one JSON document there would be a comma.
    for (const one of part.split(/(?<=[}\]])\n+(?=[{[])/)) yield jsonByItem(one) ?? { value: jsonOf(one) };
  }
}

function decoded(text: string): string {
  return Buffer.from(text, "latin1").toString();
}

function jsonOf(text: string): JsonValue | undefined {
  try {
    return parseExactJson(decoded(text)) as JsonValue;
  } catch {
    return yamlOf(text); // YAML's flow style begins like JSON
  }
}

function yamlOf(text: string): JsonValue | undefined {
  if (text.length > yamlLengthMax) return undefined;
  // Troubleshoot redacts with a word that YAML takes for an alias.
  const parsed = parseYaml(decoded(text).replaceAll("***HIDDEN***", "HIDDEN"), yamlLengthMax);
  return parsed.ok ? (parsed.value as JsonValue) : undefined;
}

/** Returns undefined unless the text is a list as kubectl prints it. */
function yamlByItem(text: string): Document | undefined {
  const start = text.search(/(?<=^items:\n)- /m);
  if (start < 0) return undefined;
  const length = text.slice(start).search(/^\w/m);
  const end = length < 0 ? text.length : start + length;
  const list = yamlOf(text.slice(0, start) + text.slice(end));
  const pieces = text.slice(start, end).split(/^(?=- )/m);
  // An alias may refer to an anchor in an earlier item.
  if (!isJsonObject(list) || (text.length <= yamlLengthMax && /[:-] &\w+$/m.test(text))) return undefined;
  const items = pieces.values().map((piece) => (yamlOf(piece) as readonly JsonValue[] | undefined)?.[0]);
  return { value: { ...list, items: [] }, items };
}

/** Returns undefined unless the text is an array, or an object with an array of items. */
function jsonByItem(text: string): Document | undefined {
  // The positions of the array's brackets, and of the commas between its items.
  const bounds: number[] = [];
  let depth = 0;
  let itemDepth = -1;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') {
      for (at++; at < text.length && text[at] !== '"'; at++) if (text[at] === "\\") at++;
    } else if (character === "[" || character === "{") {
      const isList = depth === 0 || (depth === 1 && /"[iI]tems"\s*:\s*$/.test(text.slice(Math.max(0, at - 32), at)));
      depth++;
      if (character === "[" && isList && bounds.length === 0) itemDepth = depth;
      if (depth === itemDepth) bounds.push(at);
    } else if (character === "," && depth === itemDepth) bounds.push(at);
    else if ((character === "]" || character === "}") && depth-- === itemDepth) {
      const pieces = bounds.map((bound, index) => text.slice(bound + 1, bounds[index + 1] ?? at));
      const value = jsonOf(text.slice(0, (bounds[0] ?? 0) + 1) + text.slice(at));
      return {
        value,
        items: pieces
          .values()
          .filter((piece) => /\S/.test(piece))
          .map(jsonOf),
      };
    }
  }
  return undefined;
}
