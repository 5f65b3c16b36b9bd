// Every part of a running API server. Only the composition root uses this type; other files declare the parts they need.
import type { KindTable } from "@keelson/api";
import type { EtcdClient } from "@keelson/etcd-client";
import type { History, RecordingStatus } from "@keelson/history";
import type { Admission } from "./admission/admission.ts";
import type { AdmissionManifests } from "./admission/manifests.ts";
import type { Aggregation } from "./aggregation/aggregation.ts";
import type { Auditor } from "./audit/auditor.ts";
import type { AuthenticatorOptions } from "./auth/authenticate.ts";
import type { Authorizer } from "./auth/authorizer.ts";
import type { TokenAuthenticator } from "./auth/service-account-tokens.ts";
import type { WatchCache } from "./cache/watch-cache.ts";
import type { ApiserverConfig } from "./config.ts";
import type { Transformer } from "./encryption/transformer.ts";
import type { Conversions } from "./extensions/conversions.ts";
import type { Fairness } from "./fairness/fairness.ts";
import type { NodeLeaseBatches } from "./fairness/node-lease-batches.ts";
import type { NodeSummaries } from "./metrics-api/node-summaries.ts";
import type { PastDecisions } from "./past/past-permissions.ts";
import type { HooksOf } from "./rest/kind-hooks.ts";
import type { Watches } from "./rest/shared-frames.ts";
import type { ObjectStore } from "./storage/object-store.ts";
import type { ApiserverWorld } from "./world.ts";

export type ApiServer = {
  readonly world: ApiserverWorld;
  readonly config: ApiserverConfig;
  /** Returns decrypted values, except on streams opened through `rotation`. */
  readonly store: EtcdClient;
  /** Undefined if encryption at rest is off. */
  readonly transformer: Transformer | undefined;
  readonly cache: WatchCache;
  readonly objects: ObjectStore;
  readonly history: History;
  readonly pastDecisions: PastDecisions;
  /** Set if the store holds a recording of another cluster. */
  readonly recording?: (() => RecordingStatus) | undefined;
  /** The kinds served now; a request reads it once. */
  readonly kinds: () => KindTable;
  /** The same without those of aggregated API servers. */
  readonly ownKinds: () => KindTable;
  readonly authenticator: AuthenticatorOptions;
  readonly tokens: TokenAuthenticator;
  readonly authorizer: Authorizer;
  readonly admission: Admission;
  readonly admissionManifests: AdmissionManifests;
  /** Converts between versions of custom resources. */
  readonly conversions: Conversions;
  readonly fairness: Fairness;
  readonly nodeLeaseBatches: NodeLeaseBatches;

  /** Undefined if auditing is off. */
  readonly auditor: Auditor | undefined;
  /** For the Metrics API. */
  readonly nodeSummaries: NodeSummaries;
  readonly hooksOf: HooksOf;
  /** Aggregated API servers. */
  readonly aggregation: Aggregation;
  /** True once the system namespaces, roles and priority classes exist. */
  readonly bootstrapped: () => boolean;
  /** True from the moment the server is told to stop. */
  readonly stopping: () => boolean;
  /** True once --shutdown-delay-duration has passed after that. */
  readonly draining: () => boolean;
  readonly onDrain: (callback: () => void) => () => void;
  readonly watches: Watches;
  /** The number of open log queries, by user. */
  readonly logReaders: Map<string, number>;
};
