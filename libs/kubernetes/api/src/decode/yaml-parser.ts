// YAML bodies, read as the JSON they stand for: one document, string keys, duplicate keys recorded. The `yaml`
// package is used because YAML's grammar is far beyond what is worth writing here. Called by decodeBody.
import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseAllDocuments,
  type Scalar,
} from "yaml";
import { jsonDepthMax, strictProblemsMax, yamlAliasedNodesMax, yamlAliasesMax, yamlLengthMax } from "../limits.ts";
import { emptyObject, isJsonObject } from "../object/json.ts";
import { type ParsedJson, parseJson } from "./json-parser.ts";
import { scalarValue, YamlError } from "./yaml-scalars.ts";

/** Parses the first YAML document; `duplicates` holds texts such as `line 3: key "a" already set in map`. */
export function parseYaml(source: string, lengthMax = yamlLengthMax): ParsedJson {
  // Clients send JSON where YAML is asked for (`kubectl apply --server-side`), and JSON is read many times faster.
  if (/^\s*\{/.test(source)) {
    const json = parseJson(source);
    if (json.ok && json.duplicates.length === 0) return json;
  }
  if (source.length > lengthMax)
    return { ok: false, message: `YAML bodies are limited to ${lengthMax} characters, send JSON` };
  const lines = new LineCounter();
  const documents = parseAllDocuments(source, {
    uniqueKeys: false,
    lineCounter: lines,
    prettyErrors: false,
    schema: "failsafe",
    resolveKnownTags: false,
  });
  const document = Array.isArray(documents) ? documents[0] : undefined;
  if (document === undefined) return { ok: true, value: null, duplicates: [] };
  const failed = document.errors[0];
  if (failed !== undefined)
    return {
      ok: false,
      message: `error converting YAML to JSON: yaml: line ${lines.linePos(failed.pos[0]).line}: ${failed.message}`,
    };
  const reader = new YamlReader(document, lines);
  try {
    return { ok: true, value: reader.read(document.contents, 0), duplicates: reader.duplicates };
  } catch (error) {
    if (error instanceof YamlError)
      return { ok: false, message: `error converting YAML to JSON: yaml: ${error.message}` };
    throw error;
  }
}

class YamlReader {
  readonly duplicates: string[] = [];
  readonly #document: Document;
  readonly #lines: LineCounter;
  #aliases = 0;
  /** Greater than zero while the value of an alias is read. */
  #insideAlias = 0;
  #aliasedNodes = 0;

  constructor(document: Document, lines: LineCounter) {
    this.#document = document;
    this.#lines = lines;
  }

  read(node: unknown, depth: number): unknown {
    if (depth > jsonDepthMax) throw new YamlError("exceeded max depth");
    if (this.#insideAlias > 0 && ++this.#aliasedNodes > yamlAliasedNodesMax) throw excessive();
    if (node === null || node === undefined) return null;
    if (isAlias(node)) return this.#alias(node, depth);
    if (isScalar(node)) return scalarValue(node);
    if (isSeq(node)) return node.items.map((item) => this.read(item, depth + 1));
    if (!isMap(node)) throw new YamlError("unexpected node");
    const out = emptyObject();
    const merged: unknown[] = [];
    for (const pair of node.items) {
      const key = this.#key(pair.key);
      const value = this.read(pair.value, depth + 1);
      if (key === "<<" && (pair.key as Scalar).type === "PLAIN") {
        merged.push(...(Array.isArray(value) ? value : [value]));
        continue;
      }
      if (Object.hasOwn(out, key)) this.#duplicate(pair.key, key);
      out[key] = value;
    }
    for (const more of merged) mergeInto(out, more);
    return out;
  }

  #alias(node: Alias, depth: number): unknown {
    this.#aliases++;
    if (this.#aliases > yamlAliasesMax) throw excessive();
    const anchored = node.resolve(this.#document);
    if (anchored === undefined) throw new YamlError(`unknown anchor '${node.source}' referenced`);
    this.#insideAlias++;
    const value = this.read(anchored, depth + 1);
    this.#insideAlias--;
    return value;
  }

  #key(node: unknown): string {
    if (isAlias(node)) return this.#key(node.resolve(this.#document));
    const key = isScalar(node) ? scalarValue(node) : null;
    if (key !== null) return String(key);
    throw new YamlError("invalid map key");
  }

  #duplicate(node: unknown, key: string): void {
    if (this.duplicates.length >= strictProblemsMax) return;
    const offset = (node as Node).range?.[0] ?? 0;
    this.duplicates.push(`line ${this.#lines.linePos(offset).line}: key ${JSON.stringify(key)} already set in map`);
  }
}

function excessive(): YamlError {
  return new YamlError("document contains excessive aliasing");
}

/** The merge key `<<` adds the fields that are not set yet. */
function mergeInto(out: Record<string, unknown>, more: unknown): void {
  if (!isJsonObject(more)) throw new YamlError("map merge requires map or sequence of maps as the value");
  for (const [key, value] of Object.entries(more)) if (!Object.hasOwn(out, key)) out[key] = value;
}
