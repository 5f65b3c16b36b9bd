// A planted bug: patches of our source, and the simulator and options that should find it.
import type { ClusterCorner } from "../cluster/corners.ts";
import type { FailoverOptions } from "../failover/options.ts";
import type { LedgerSimOptions } from "../ledger/options.ts";
import type { LifecycleOptions } from "../lifecycle/run-model.ts";
import type { ModelOptions } from "../raft/run-model.ts";
import type { LogModelOptions } from "../wal/run-model.ts";
import type { Corner } from "../store/corners.ts";

/** One change of a file: every occurrence of `find` becomes `replace`. */
export type Edit = {
  readonly file: string;
  readonly find: string;
  readonly replace: string;
};

export type PlantedBug = Edit & {
  readonly name: string;
  /** What goes wrong. */
  readonly what: string;
  /** More changes that belong to the bug. */
  readonly also?: readonly Edit[];
  /** Harmless patches that make the bug reachable, such as a small limit. The control run has them too. */
  readonly setting?: readonly Edit[];
  /** A seed that found it, tried first. */
  readonly seed?: number;
} & (
    | { readonly finder?: "store"; readonly narrow?: Corner }
    /** The Raft model of `../raft`. */
    | { readonly finder: "raft"; readonly narrow?: Partial<ModelOptions> }
    /** The log model of `../wal`. */
    | { readonly finder: "wal"; readonly narrow?: Partial<LogModelOptions> }
    /** The lifecycle model of `../lifecycle`. */
    | { readonly finder: "lifecycle"; readonly narrow?: Partial<LifecycleOptions> }
    /** The whole cluster of `../cluster`. */
    | { readonly finder: "cluster"; readonly narrow?: ClusterCorner }
    /** The ledger of `../ledger`. */
    | { readonly finder: "ledger"; readonly narrow?: Partial<LedgerSimOptions> }
    /** The world of `../failover`. */
    | { readonly finder: "failover"; readonly narrow?: Partial<FailoverOptions> }
    /** A judge of the history in `../../judges/history`. */
    | { readonly finder: HistoryJudge; readonly narrow?: object }
  );

/** Each is a directory of `test/judges/history` with a `main.ts` that calls `runModelSeeds`. */
export const historyJudges = ["rights", "incidents", "twins"] as const;
type HistoryJudge = (typeof historyJudges)[number];

export function editsOf(bug: PlantedBug, control: boolean): readonly Edit[] {
  const setting = bug.setting ?? [];
  return control ? setting : [bug, ...(bug.also ?? []), ...setting];
}
