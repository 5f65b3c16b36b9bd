// Runs the rules over a scope. Each object is examined once, whichever rules need it.
import { isTerminating } from "@keelson/api";
import { Cluster } from "./cluster/cluster.ts";
import { displayName, type Found, refKey, resourceName } from "./cluster/object-ref.ts";
import type { Diagnosis, Unknown } from "./finding.ts";
import type { Input, Scope } from "./input.ts";
import { needDepthMax } from "./limits.ts";
import { deletionProblems } from "./needs/deletion.ts";
import { report } from "./report.ts";
import type { Context, Problem } from "./rule.ts";
import { checkOf } from "./rules.ts";
import { problemsIn } from "./scope.ts";
import { presentable } from "./text.ts";
import { tracesOf } from "./traces/traces.ts";

/** Says what is wrong in a scope. The same input always gives the same answer. */
export function diagnose(input: Input, scope: Scope): Diagnosis {
  const cluster = new Cluster(input);
  const results = new Map<Found, readonly Problem[]>();
  const doubts = new Map<string, Unknown>();
  const examined = new Set<Found>();
  // The objects whose rules are running, and how often one of them was asked for again.
  const open = new Set<Found>();
  let cycles = 0;
  const doubt: Context["doubt"] = (ref, text, reason = "NotUnderstood") => {
    doubts.set(`${refKey(ref)} ${text}`, { reason, ref, text });
  };
  const examine: Context["examine"] = (found) => {
    if (open.has(found)) cycles++;
    const known = open.has(found) ? [] : results.get(found);
    if (known !== undefined) return known;
    if (open.size >= needDepthMax) {
      doubt(found.ref, `${displayName(found.ref)} lies too deep in a chain of needs`);
      return [];
    }
    const cyclesBefore = cycles;
    examined.add(found);
    open.add(found);
    const problems = (isTerminating(found.object) ? deletionProblems : checkOf(found.ref).rule)(context, found);
    open.delete(found);
    // A Service that was reached from one of its own pods has not seen that pod's problem, and is asked again later.
    if (cycles === cyclesBefore || found.ref.resource !== "services") results.set(found, problems);
    return problems;
  };
  const countAlike: Context["countAlike"] = (objects) => {
    for (const found of objects) examined.add(found);
  };
  const context: Context = { cluster, examine, countAlike, doubt };
  const { findings, given } = report(cluster, problemsIn(context, scope), (root) =>
    input.hasHistory === true ? [] : tracesOf(cluster, root),
  );
  const byResource = Map.groupBy(examined, ({ ref }) => resourceName(ref));
  return {
    findings,
    subject: scope.type === "object" ? given : [],
    checked: [...byResource].flatMap(([resource, [first, ...others]]) =>
      first === undefined ? [] : { resource, count: 1 + others.length, what: checkOf(first.ref).what },
    ),
    unknown: [...cluster.unread(), ...cluster.limitsReached.values(), ...doubts.values()].map((one) => ({
      ...one,
      text: presentable(one.text),
    })),
    missed: [...cluster.missed.values()],
  };
}
