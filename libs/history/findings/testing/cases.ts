// Runs a test's cluster through the model in the ways that its callers do, and checks what must hold for every cluster.
import { expect } from "vitest";
import { type Found, refKey, resourceName } from "../src/cluster/object-ref.ts";
import { diagnose } from "../src/diagnose.ts";
import { type Diagnosis, type Finding, isProblem } from "../src/finding.ts";
import type { Input, Log, Read, Scope } from "../src/input.ts";
import { logsWorthReading } from "../src/logs/requests.ts";
import { strip } from "../src/strip.ts";
import { base, nowMs } from "./objects.ts";

/** What a test adds to the base cluster. */
export type Parts = readonly (Found | Log | readonly Found[])[];

/** A cluster, and the lines of its root causes. A healthy one has none. */
export type Case = readonly [name: string, parts: Parts, ...roots: string[]];

const everything: Scope = { type: "all" };
const roundsMax = 12;

/** The input for some parts, with everything read. Of two objects with one name, the first counts. */
export function inputOf(parts: Parts): Input {
  const all = [...parts.flat(), ...base];
  const objects = new Map(all.flatMap((one) => ("ref" in one ? [[refKey(one.ref), one] as const] : [])).toReversed());
  return {
    objects: [...objects.values()].toReversed(),
    logs: all.filter((one) => "lines" in one),
    reads: "everything",
    nowMs,
  };
}

/** A finding in one line, such as `NotFound secret/db does not exist`. */
export function lineOf({ severity, reason, object, summary }: Finding): string {
  return `${severity === "failing" ? "" : `(${severity}) `}${reason} ${object} ${summary}`;
}

/** The root causes of a cluster, one in each line, after checking that every way of asking gives the same. */
export function rootsOf(parts: Parts, scope = everything): readonly string[] {
  const input = inputOf(parts);
  const diagnosis = diagnose(input, scope);
  expect(readLazily(input, scope).findings, "as a reader gets it").toEqual(diagnosis.findings);
  checkBlindSpots(input, scope, diagnosis);
  return diagnosis.findings.filter(({ causes }) => causes.length === 0).map(lineOf);
}

/** Begins with nothing, and gives the model the stripped objects and the logs that it asks for. */
function readLazily(whole: Input, scope: Scope): Diagnosis {
  const reads: Read[] = [];
  let logs: readonly Log[] = [];
  for (let round = 0; round < roundsMax; round++) {
    const objects = whole.objects
      .filter(({ ref }) => reads.some((read) => covers(read, ref)))
      .map(({ ref, object }) => ({ ref, object: strip(ref, object) }));
    const input = { ...whole, objects, reads, logs };
    const diagnosis = diagnose(input, scope);
    reads.push(...diagnosis.missed);
    if (diagnosis.missed.length > 0) continue;
    const asked = logsWorthReading(input, scope, diagnosis);
    const given = (whole.logs ?? []).filter((log) =>
      asked.some(({ pod, isPrevious }) => pod === log.pod && isPrevious === log.isPrevious),
    );
    if (logs.length > 0 || given.length === 0) return diagnosis;
    logs = given;
  }
  throw new Error(`the model still asks for more after ${roundsMax} rounds`);
}

function covers(read: Read, ref: Found["ref"]): boolean {
  if (resourceName(read) !== resourceName(ref) || !["", ref.namespace].includes(read.namespace)) return false;
  return read.name === "" ? ref.name.startsWith(read.namePrefix ?? "") : read.name === ref.name;
}

/** A resource that cannot be read neither turns a problem into an all-clear, nor makes one up. */
function checkBlindSpots(input: Input, scope: Scope, whole: Diagnosis): void {
  const wasBroken = whole.findings.length > 0;
  for (const [resource, [first]] of Map.groupBy(input.objects, ({ ref }) => resourceName(ref))) {
    if (first === undefined) continue;
    const objects = input.objects.filter(({ ref }) => resourceName(ref) !== resource);
    const unreadable = [{ read: { ...first.ref, namespace: "", name: "" }, reason: "forbidden" }];
    const { findings, unknown } = diagnose({ ...input, objects, unreadable }, scope);
    const missing = findings.filter(({ reason, ref }) => reason === "NotFound" && resourceName(ref) === resource);
    expect(missing, `without ${resource}`).toEqual([]);
    if (wasBroken) expect(findings.length + unknown.length, `without ${resource}`).toBeGreaterThan(0);
    else expect(findings.filter(isProblem).map(lineOf), `without ${resource}`).toEqual([]);
  }
}
