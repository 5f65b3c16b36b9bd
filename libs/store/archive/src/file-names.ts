// The names in an archive's directory. Numbers are decimal and padded, so that a listing is in the order of revisions.
import type { RevisionRange } from "./contract.ts";

/** The archive's directory within a member's data directory. */
export const archiveDirectory = "archive";

/** The history up to `revision`, which was made at `timeMs`, has been dropped on purpose. */
export interface Horizon {
  readonly revision: number;
  readonly timeMs: number;
  readonly reason: "age" | "size";
}

export type FileRole =
  | { readonly kind: "segment" | "damaged"; readonly range: RevisionRange }
  | { readonly kind: "horizon"; readonly horizon: Horizon }
  | { readonly kind: "temporary" | "unknown" };

/** Has the first and the last revision. */
export function segmentName({ after, last }: RevisionRange): string {
  return `${padded(after + 1)}-${padded(last)}.seg`;
}

export function damagedName(range: RevisionRange): string {
  return `${segmentName(range)}.damaged`;
}

export function horizonName({ revision, timeMs, reason }: Horizon): string {
  return `${padded(revision)}-${timeMs}.dropped-by-${reason}`;
}

export function temporaryName(sequence: number): string {
  return `${sequence}.tmp`;
}

export function roleOf(name: string): FileRole {
  if (/^\d+\.tmp$/.test(name)) return { kind: "temporary" };
  const [, first, second, ending] = /^(\d{16})-(\d{1,16})\.([a-z.-]+)$/.exec(name) ?? [];
  const range = { after: Number(first) - 1, last: Number(second) };
  if (ending === "seg") return { kind: "segment", range };
  if (ending === "seg.damaged") return { kind: "damaged", range };
  const reason = (["age", "size"] as const).find((one) => ending === `dropped-by-${one}`);
  if (reason === undefined) return { kind: "unknown" };
  return { kind: "horizon", horizon: { revision: Number(first), timeMs: Number(second), reason } };
}

function padded(revision: number): string {
  return String(revision).padStart(16, "0");
}
