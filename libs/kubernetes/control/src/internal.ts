// Names that only Keelson's own packages share. No release promises them.
export type { ControlLoopObserver } from "./control-loop/control-loop.ts";
export { reportInformerRevisions } from "./informer/informer-metrics.ts";
export { leaderElectionConfigz } from "./leadership/leader-flags.ts";
