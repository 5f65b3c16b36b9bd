// A member of the store.
import { memorySettings } from "@keelson/adapters/memory";
import type { ProcessSpec } from "@keelson/supervisor";
import { type HistorySettings, storeHistoryFlags } from "./history.ts";
import { type EventLogAccess, eventLogFlags, type Instance, serviceProcess, type TlsFiles } from "./instance.ts";

/** A member that saves memory keeps a shorter Raft log, which is held in memory. */
const shortLog = { "snapshot-count": 1_000, "snapshot-catchup-entries": 1_000 } as const;

export type StoreOptions = Omit<HistorySettings, "historyMs"> & {
  readonly memberName: string;
  readonly dataDir: string;
  /** The advertised client URL. */
  readonly clientUrl: string;
  readonly listenClientUrls: readonly string[];
  readonly peerUrl: string;
  readonly initialCluster: { readonly members: string; readonly state: "new" | "existing"; readonly token: string };
  /** How long history is kept. Undefined: clients compact, as they do with etcd. */
  readonly historyMs: number | undefined;
  readonly clientTls: TlsFiles | undefined;
  /** `allowedCommonName` tells peers from clients where one CA signs both. */
  readonly peerTls: (TlsFiles & { readonly allowedCommonName?: string }) | undefined;
  readonly eventLog: EventLogAccess | undefined;
  /** It hands leadership to another member. */
  readonly avoidsLeadership?: boolean;
  /** It runs on a small machine, and trades CPU time for memory. */
  readonly savesMemory?: boolean;
  /** For a cluster whose members join, leave and change their addresses. */
  readonly dynamicMembership?: {
    readonly peerAddressesFile: string;
    /** Whether a learner asks for its vote as soon as it has caught up. Default: true. */
    readonly autoPromote?: boolean;
  };
};

export function storeSpec(instance: Instance, options: StoreOptions): ProcessSpec {
  const { initialCluster, historyMs, clientTls, peerTls, dynamicMembership } = options;
  const flags = {
    name: options.memberName,
    "data-dir": options.dataDir,
    "listen-client-urls": options.listenClientUrls,
    "advertise-client-urls": options.clientUrl,
    "listen-peer-urls": options.peerUrl,
    "initial-advertise-peer-urls": options.peerUrl,
    "initial-cluster": initialCluster.members,
    "initial-cluster-state": initialCluster.state,
    "initial-cluster-token": initialCluster.token,
    "listen-metrics-urls": `http://${instance.health.host}:${instance.health.port}`,
    ...(historyMs !== undefined && storeHistoryFlags({ ...options, historyMs })),
    ...(clientTls && {
      "cert-file": clientTls.certFile,
      "key-file": clientTls.keyFile,
      "trusted-ca-file": clientTls.caFile,
      "client-cert-auth": true,
    }),
    ...(peerTls && {
      "peer-cert-file": peerTls.certFile,
      "peer-key-file": peerTls.keyFile,
      "peer-trusted-ca-file": peerTls.caFile,
      "peer-client-cert-auth": true,
      "peer-cert-allowed-cn": peerTls.allowedCommonName,
    }),
    ...eventLogFlags(options.eventLog),
    ...(options.avoidsLeadership === true && { "avoid-leadership": true }),
    ...(options.savesMemory === true && shortLog),
    ...(dynamicMembership && {
      // A new member is a learner until it has caught up, so a join never weakens the quorum.
      "auto-promote": dynamicMembership.autoPromote ?? true,
      // JetStream would be a second quorum to maintain. Followers read what they missed from the store.
      "event-log-capture": false,
      "peer-addresses-file": dynamicMembership.peerAddressesFile,
    }),
  };
  return serviceProcess(instance, {
    service: "store",
    kind: "store",
    stage: 0,
    flags,
    address: options.clientUrl,
    memory: memorySettings[options.savesMemory === true ? "small-store" : "store"],
    ownHealth: true,
  });
}
