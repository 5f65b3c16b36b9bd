// Decides between Nodes whose pod CIDRs overlap. A worker can register with any range, and the more specific route
// would take another node's traffic. The older Node wins: the API server sets its creation time, and its range never
// changes.
import type { CidrRange, Node } from "@keelson/api";
import { firstPassing } from "@keelson/base";

/** Oldest first, in the same order on every node. */
export function byAge(nodes: readonly Node[]): readonly Node[] {
  const keyOf = ({ metadata }: Node): string => `${metadata.creationTimestamp ?? ""} ${metadata.name ?? ""}`;
  return nodes
    .map((node) => ({ node, key: keyOf(node) }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ node }) => node);
}

/** Ranges of one family that do not overlap. */
export class ClaimedRanges {
  /** In the order of their addresses. */
  readonly #ranges: CidrRange[] = [];

  /** False, and nothing is claimed, if the range overlaps an earlier one. */
  claim(range: CidrRange): boolean {
    const place = firstPassing(0, this.#ranges.length, (at) => (this.#ranges[at] as CidrRange).last >= range.first);
    const next = this.#ranges[place];
    if (next !== undefined && next.first <= range.last) return false;
    this.#ranges.splice(place, 0, range);
    return true;
  }
}
