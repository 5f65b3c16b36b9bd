// The reasons why a WAL cannot be used. Each one stops the member from starting, until it is repaired.

export type DamageReport =
  /** Corruption: data that was already synced fails its checks. */
  | {
      readonly kind: "rot";
      readonly segment: number;
      readonly offset: number;
      /** Entry index of the damaged record when its header is intact. */
      readonly index: number | undefined;
      readonly why: string;
    }
  /** The directory holds the log of another member or cluster. */
  | { readonly kind: "foreign"; readonly clusterId: bigint; readonly memberId: bigint }
  | { readonly kind: "missing-segment"; readonly segment: number }
  /** A segment does not begin with a head record, or has one in another position. */
  | { readonly kind: "misplaced-head"; readonly segment: number }
  /** Entries are missing between two that are there. */
  | { readonly kind: "gap"; readonly after: number; readonly found: number };

/** True when data was lost that the member may have acknowledged. */
export function isLoss(report: DamageReport): boolean {
  return report.kind !== "foreign";
}

/** A one-line description for the operator. */
export function describeDamage(report: DamageReport): string {
  switch (report.kind) {
    case "rot": {
      const entry = report.index === undefined ? "" : ` (entry ${report.index})`;
      return `segment ${report.segment} is damaged at byte ${report.offset}${entry}: ${report.why}`;
    }
    case "foreign":
      return `the log belongs to member ${report.memberId.toString(16)} of cluster ${report.clusterId.toString(16)}`;
    case "missing-segment":
      return `segment ${report.segment} is missing`;
    case "misplaced-head":
      return `segment ${report.segment} has a missing or misplaced head record`;
    case "gap":
      return `entries ${report.after + 1} to ${report.found - 1} are missing`;
  }
}
