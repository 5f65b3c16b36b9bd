// Upstream's effects on disk. A scenario's file has one line per step, with a hash for each aspect. Most repeat across
// steps and resources, so each is written once: lists.tsv has the hashes of its facts, and facts.tsv their texts.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { must } from "@keelson/base";
import { hashOf } from "../cases.ts";
import { aspects, type Effects } from "./observer.ts";

export type Recording = ReadonlyMap<string, Effects>;

/** Texts by their hash. */
type Table = Map<string, string>;

const folder = new URL("recorded/", import.meta.url).pathname;
const fileOf = (scenario: string): string => `${folder}scenarios/${scenario}.tsv`;

function rowsOf(file: string): string[][] {
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n") : [];
  return lines.filter((line) => line !== "").map((line) => line.split("\t"));
}

function readTable(name: string): Table {
  return new Map(rowsOf(`${folder}${name}.tsv`).map(([hash = "", text = ""]) => [hash, text]));
}

function writeTable(name: string, table: Table, used: ReadonlySet<string>): void {
  const lines = [...table].filter(([hash]) => used.has(hash)).map((row) => `${row.join("\t")}\n`);
  writeFileSync(`${folder}${name}.tsv`, lines.sort().join(""));
}

function added(table: Table, text: string): string {
  const hash = hashOf(text).toString(36);
  if ((table.get(hash) ?? text) !== text) throw new Error(`two texts have the hash ${hash}`);
  table.set(hash, text);
  return hash;
}

export function readRecordings(scenarios: readonly string[]): Map<string, Recording> {
  const facts = readTable("facts");
  const lists = readTable("lists");
  const textOf = (table: Table, hash: string): string => must(table.get(hash), "a recorded hash has its text");
  const factsOf = (list = ""): string[] =>
    list === ""
      ? []
      : textOf(lists, list)
          .split(" ")
          .map((hash) => textOf(facts, hash));
  const effectsOf = (hashes: readonly string[]): Effects =>
    Object.fromEntries(aspects.map((aspect, index) => [aspect, factsOf(hashes[index])])) as Record<
      keyof Effects,
      string[]
    >;
  const read = (scenario: string): Recording =>
    new Map(rowsOf(fileOf(scenario)).map(([step = "", ...hashes]) => [step, effectsOf(hashes)]));
  return new Map(scenarios.map((scenario) => [scenario, read(scenario)]));
}

export function writeRecording(scenario: string, recording: Recording): void {
  const facts = readTable("facts");
  const lists = readTable("lists");
  const hashed = (texts: readonly string[]): string =>
    texts.length === 0 ? "" : added(lists, texts.map((text) => added(facts, text)).join(" "));
  const lines = [...recording].map(([step, effects]) => [step, ...aspects.map((aspect) => hashed(effects[aspect]))]);
  writeFileSync(fileOf(scenario), lines.map((line) => `${line.join("\t").trimEnd()}\n`).join(""));
  const used = new Set(
    readdirSync(`${folder}scenarios`).flatMap((file) => rowsOf(`${folder}scenarios/${file}`).flat()),
  );
  writeTable("facts", facts, new Set([...used].flatMap((list) => lists.get(list)?.split(" ") ?? [])));
  writeTable("lists", lists, used);
}
