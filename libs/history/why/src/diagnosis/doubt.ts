// In a recording, some changes are not in their true order: those that a list found after a gap, and those that arrived
// after later ones. A conclusion that may rest on such an order names a suspect instead of a cause.
import type { ExplainedFinding } from "./explained-finding.ts";

/** `lastUnordered` is the latest such change among those that the diagnosis read, or 0. */
export function withDoubt(findings: readonly ExplainedFinding[], lastUnordered: number): readonly ExplainedFinding[] {
  return findings.map((own) => {
    const one = { ...own, waits: withDoubt(own.waits, lastUnordered) };
    const { change, evidence, lastHealthy } = one;
    // Who set a field follows from the changes of one object, which are always in order.
    if (change === undefined || evidence === undefined || evidence.kind === "field") return one;
    if (lastUnordered < Math.min(change.revision, lastHealthy?.revision ?? Infinity) || lastUnordered === 0) return one;
    const text = `${evidence.text}; but the recording does not know the order of all changes around it`;
    return { ...one, change: undefined, evidence: undefined, suspects: [{ change, reason: "contributes", text }] };
  });
}
