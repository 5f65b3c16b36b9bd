// What a scenario of the tier is, and what it works with.
import type { Cluster } from "./cluster.ts";
import type { Guest } from "./guest.ts";

export type Lab = {
  /** The cluster on the guest `server`, which the scenario `install` creates. Later scenarios leave it healthy. */
  readonly cluster: Cluster;
  /** Off until a scenario powers it on. */
  readonly second: Guest;
  readonly packages: { readonly current: string; readonly earlier: string };
  /** Whether upstream's kubelet runs, runs and is recorded, or is replaced by its recording. */
  readonly upstream: "run" | "record" | "replay";
  readonly report: (line: string) => void;
};

export type Scenario = {
  readonly name: string;
  readonly summary: string;
  /** Rejects when the scenario fails. */
  readonly run: (lab: Lab) => Promise<void>;
};
