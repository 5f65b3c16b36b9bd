// Times everything that users call, one call at a time, on a small and a tenfold input, and beside the peer where there is one.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FlagSpec } from "@keelson/process";
import { readFlags } from "./flags.ts";
import { clusterSubject } from "./interfaces/cluster.ts";
import { routeSubjects } from "./interfaces/routes.ts";
import { rpcSubjects } from "./interfaces/rpcs.ts";
import { testClusterSubject } from "./interfaces/test-cluster.ts";
import { type Place, type Subject, timeSubjects } from "./interfaces/timing.ts";

/** Each part starts Keelson's subject first, and then the peer's if it has one. */
const parts: Readonly<Record<string, (place: Place) => readonly (() => Promise<Subject>)[]>> = {
  rpcs: rpcSubjects,
  routes: routeSubjects,
  cluster: (place) => [() => clusterSubject(place)],
  testing: (place) => [() => testClusterSubject(place)],
};

const flags = {
  parts: { kind: "list", default: Object.keys(parts), help: "the parts to run" },
  only: { kind: "string", default: ".", help: "a regular expression for the names of the operations" },
  "port-base": { kind: "int", default: 23_600, min: 1_024, max: 65_000, help: "the first of 200 ports" },
} as const satisfies FlagSpec;

export async function interfaces(args: readonly string[]): Promise<void> {
  const values = readFlags("interfaces", flags, args);
  if (values === undefined) return;
  for (const name of values.parts) {
    const part = parts[name];
    if (part === undefined) throw new RangeError(`there is no part ${name}`);
    const directory = mkdtempSync(join(tmpdir(), "bench-interfaces-"));
    const subjects: Subject[] = [];
    try {
      for (const start of part({ directory, portBase: values["port-base"] })) subjects.push(await start());
      await timeSubjects(name, subjects, new RegExp(values.only));
    } finally {
      await Promise.all(subjects.map((subject) => subject.stop()));
      rmSync(directory, { recursive: true, force: true });
    }
  }
}
