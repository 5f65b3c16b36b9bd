// Building blocks of controllers: API client, informers, reconcile loop and leader election.
export type {
  ApiClient,
  ApiFailure,
  ApiOutcome,
  ApiWatch,
  Authority,
  CallOptions,
  ListOptions,
  ObjectList,
  RequestCause,
  WatchEvent,
} from "./client/contract.ts";
export { clientFlags, parseClientFlags } from "./client/client-flags.ts";
export { createApiClient } from "./client/api-client.ts";
export { lineBatches, LineSplitter, linesOf } from "./client/lines.ts";
export type { Query } from "./client/paths.ts";
export { collectionPath, objectPath, withQuery } from "./client/paths.ts";
export type { ApiResponse, TransportOptions } from "./client/transport.ts";
export { ApiError, ApiTransport, hasStatus, readResponse } from "./client/transport.ts";
export type { EventRecorder } from "./client/event-recorder.ts";
export { createEventRecorder } from "./client/event-recorder.ts";
export type { ClientConfig } from "./client/kubeconfig.ts";
export {
  currentContextOf,
  loadKubeconfig,
  loadUserKubeconfig,
  parseKubeconfig,
  reloadUserKubeconfig,
  serverOfContext,
} from "./client/kubeconfig.ts";
export type { KubeconfigWorld } from "./client/live-kubeconfig.ts";
export { followKubeconfig, LiveKubeconfig } from "./client/live-kubeconfig.ts";
export { addressOf } from "./client/failover-addresses.ts";
export { RenewingConfig } from "./client/renewing-config.ts";
export type { Discovery, ServedResource } from "./discovery/discover.ts";
export { inParallel } from "./discovery/in-parallel.ts";
export { discoverResources } from "./discovery/discover.ts";
export { createPatientClient, listCluster, listResource } from "./discovery/list-cluster.ts";
export type { Informer, Informers } from "./informer/contract.ts";
export { createInformers } from "./informer/informers.ts";
export { storageKey } from "./informer/storage-key.ts";
export type { WatchFollower, WatchWorld } from "./informer/watch-stream.ts";
export { followWatch } from "./informer/watch-stream.ts";
export { shareWith } from "./informer/share.ts";
export type { ControlLoopWorld } from "./control-loop/control-loop.ts";
export { type ControlLoopObserver, declareInformers, runController } from "./control-loop/control-loop.ts";
export type { DecisionLog } from "./control-loop/decisions.ts";
export { createDecisionLog } from "./control-loop/decisions.ts";
export { execute, executeStep } from "./control-loop/execute.ts";
export type { Reconciler, ReconcilerWorld } from "./control-loop/reconciler.ts";
export { runReconciler } from "./control-loop/reconciler.ts";
export { WorkQueue } from "./control-loop/work-queue.ts";
export type { Leadership } from "./leadership/contract.ts";
export { defaultLeadershipTerms } from "./leadership/contract.ts";
export type { LeaderConfig } from "./leadership/leader-flags.ts";
export { leaderElectionConfigz, leaderFlags, parseLeaderFlags } from "./leadership/leader-flags.ts";
export type { LeaderService, LeaderTools, LeaderWorld } from "./leadership/leader-service.ts";
export { createLeaderService } from "./leadership/leader-service.ts";
export type { Publisher } from "./publishing/publisher.ts";
export { externalIpsAnnotation, publishedSlices } from "./publishing/lost-instances.ts";
export { publish } from "./publishing/publisher.ts";
export { meterHttpClient } from "./client/metered-http.ts";
export { reportInformerRevisions } from "./informer/informer-metrics.ts";
