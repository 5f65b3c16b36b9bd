// Runs the sequences, stores upstream's transcripts, and compares ours with them.
import { readFileSync, writeFileSync } from "node:fs";
import type { JsonValue } from "@keelson/api";
import { editsBetween, formatPath, sortedJson, valueAt } from "../edits.ts";
import type { Send } from "../requests.ts";
import { apply } from "./cases/apply.ts";
import { builtIn } from "./cases/built-in.ts";
import { definitionChanges } from "./cases/definitions.ts";
import { deletion } from "./cases/deletion.ts";
import { updates } from "./cases/updates.ts";
import { webhooks } from "./cases/webhooks.ts";
import { listedDifferences } from "./differences.ts";
import { type Sequence, Session, type Transcript } from "./session.ts";
import type { Webhook } from "./webhook.ts";

export const sequences: Readonly<Record<string, Sequence>> = {
  ...updates,
  ...apply,
  ...deletion,
  ...webhooks,
  ...definitionChanges,
  ...builtIn,
};

/** No controller creates service accounts. */
export const serverFlags = { "disable-admission-plugins": "ServiceAccount" };

export async function runSequence(name: string, send: Send, webhook: Webhook): Promise<Transcript> {
  const session = new Session(send, name, webhook);
  await session.prepare("POST", "/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name } });
  await sequences[name]?.(session);
  return session.transcript;
}

const fileOf = (name: string): URL => new URL(`recorded/${name}.tsv`, import.meta.url);

export function writeTranscript(name: string, transcript: Transcript): void {
  writeFileSync(fileOf(name), [...transcript].map(([step, value]) => `${step}\t${sortedJson(value)}\n`).join(""));
}

function readTranscript(name: string): Transcript {
  const lines = readFileSync(fileOf(name), "utf8").trimEnd().split("\n");
  const rows = lines.map((line) => line.split("\t") as [string, string]);
  return new Map(rows.map(([step, json]) => [step, JSON.parse(json) as JsonValue]));
}

/** The differences from the recording that are not listed, and the listed ones that no longer occur. */
export function problemsOf(name: string, ours: Transcript): string[] {
  const upstream = readTranscript(name);
  const found = [...new Set([...upstream.keys(), ...ours.keys()])].flatMap((step) =>
    editsBetween(upstream.get(step), ours.get(step)).map(({ path, value }) => {
      const theirs = valueAt(upstream.get(step), path);
      return `${step}: ${formatPath(path)}: upstream ${sortedJson(theirs)}, ours ${sortedJson(value)}`;
    }),
  );
  const listed = listedDifferences[name] ?? [];
  return [
    ...found.filter((line) => !listed.some(({ pattern }) => pattern.test(line))),
    ...listed
      .filter(({ pattern }) => !found.some((line) => pattern.test(line)))
      .map(({ reason }) => `stale listed difference: ${reason}`),
  ];
}
