// Coverage: what a batch of seeds must have produced. A dimension at zero fails the batch, which reveals a broken
// generator.
import { clusterFaultKinds, laterFaultKinds } from "./cluster/options.ts";
import { faultKinds } from "./store/options.ts";

const ofStore: readonly string[] = [
  ...faultKinds.map((kind) => `fault ${kind}`),
  ...["fault bus-outage", "fault bus-rewind"],
  ...["put", "delete", "cas", "range"].flatMap((kind) => [`answered ${kind}`, `unknown ${kind}`, `refused ${kind}`]),
  ...["watch events", "watch progress", "watch broke", "watch compacted", "watch refused", "compacted"],
  ...["lease granted", "lease renewed", "lease revoked", "lease call failed"],
  ...["entry paused", "ended within an entry", "renewal foreseen"],
  ...["net lost", "net duplicated", "net reordered", "net reset", "net heldByCut", "net refused", "net silent"],
  ...["net keepaliveGaveUp", "net staleDelivered"],
  ...["disk failedSyncs", "disk stalledSyncs", "disk fullWrites"],
  ...["bus lost", "bus duplicated", "bus late", "bus rewound", "bus outages", "bus refusedCaptures"],
  ...["follower delivered", "follower snapshot", "leaders", "auth turned on"],
  ...["member added", "member promoted", "member removed", "member left", "member slow", "member leaderless"],
  ...["archive scan", "archive revisions", "archive range", "archive thinned", "archive expired secret"],
  ...["ended itself: disk.sync", "repaired database", "repaired member"],
];

const kinds = ["configmap", "deployment", "job", "namespace", "statefulset"];
const ofCluster: readonly string[] = [
  ...[...clusterFaultKinds, ...laterFaultKinds].map((kind) => `fault ${kind}`),
  ...["fault bus-outage", "fault bus-rewind", "crashes between writes", "writes held by a standstill"],
  ...kinds.flatMap((kind) => [`did create ${kind}`, `did delete ${kind}`]),
  ...["did scale deployment", "did scale statefulset", "did update deployment", "did delete pod", "did try configmap"],
  ...["did count in configmap", "did fill namespace", "tried without an answer"],
  ...["api bookmarks", "api watch broke", "api watch events", "api watch error 410", "compacted"],
  ...["acknowledged writes", "refused writes 403", "refused writes 404", "refused writes 409"],
  ...["caches checked", "informers checked", "lists checked", "reads checked"],
  ...["pods bound", "pods counted", "containers started", "namespaces ended", "terms of cm", "terms of sched"],
  ...["bus lost", "bus duplicated", "bus late", "bus rewound", "net lost", "net reset", "net heldByCut"],
];

const dimensions = { store: ofStore, cluster: ofCluster } as const;

export function missingDimensions(
  world: keyof typeof dimensions,
  counts: ReadonlyMap<string, number>,
): readonly string[] {
  return dimensions[world].filter((name) => (counts.get(name) ?? 0) === 0);
}
