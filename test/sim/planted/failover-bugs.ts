// Bugs planted into the loss of nodes and fenced failover. The world of `../failover` must find each.
import type { PlantedBug } from "./planted-bug.ts";

const controller = "libs/kubernetes/controllers/src/failover/fence.ts";
const kubelet = "services/kubelet/src/fence/node-fence.ts";
const witness = "services/pod-network/src/fence/witness.ts";

export const failoverBugs: readonly PlantedBug[] = [
  {
    name: "fence-without-consent",
    what: "a node is fenced while its witnesses still renew its lease",
    finder: "failover",
    narrow: { plot: "mixed", faults: ["link-cut", "partition", "frozen-witness"] },
    file: controller,
    find: "const isConsented = hasFenceConsent(node, (name) => view.get(resources.nodes, name));",
    replace: "const isConsented = true;",
  },
  {
    name: "fence-ignores-heartbeat",
    what: "a node is fenced although the API server has just renewed its lease",
    finder: "failover",
    narrow: { plot: "mixed", workers: 2, faults: ["creeping-partition"] },
    file: controller,
    find: "const expiredMs = heartbeat.byMs + fenceWaitMs;",
    replace: "const expiredMs = 0;",
  },
  {
    name: "witness-consents-at-once",
    what: "a witness consents while its last renewal is still valid",
    finder: "failover",
    narrow: { plot: "mixed", workers: 2, faults: ["link-cut", "partition"] },
    file: witness,
    find: "await kernel.recentlyStamped(revoked.map(nameOfNode))",
    replace: "[]",
  },
  {
    name: "api-renews-despite-fence",
    what: "a fenced node gets a lease from the API server when it is back",
    finder: "failover",
    file: kubelet,
    find: "return fenceOf(node) === undefined && ",
    replace: "return ",
  },
  {
    name: "old-release-is-fenced",
    what: "a machine that has booted an earlier release is fenced by the declaration that it left",
    finder: "failover",
    narrow: { plot: "mixed", faults: ["rollback", "partition"] },
    file: "libs/kubernetes/api/src/failover/fence-quorum.ts",
    find: '(lease.bootId ?? "") !== (node.status?.nodeInfo?.bootID ?? "")',
    replace: "false",
  },
];
