// Counts the resources that a node holds for its pods, with the usual admin tools. After the pods are deleted every
// count must return to its old value, since leaking one sandbox, mount or rule per pod eventually breaks a long-lived
// node.
import type { NodesCluster } from "../cluster/nodes-cluster.ts";

/** `node-1 mounts` and so on. */
export type Census = ReadonlyMap<string, number>;

/**
 * Each line has a name and a command that prints one line per resource. $1 is the name of the node's cgroups. The QoS
 * class cgroups persist, and so do the proxy's chains shared by all Services with N endpoints, which refer to the pod
 * network and not to any one address.
 */
const census = `
count() { echo "$(wc -l) $1"; }
containers() { ctr -n k8s.io containers ls -q "labels.\\"io.cri-containerd.kind\\"==$1"; }
containers sandbox | count sandboxes
containers container | count containers
ctr -n k8s.io tasks ls -q | count "running containers"
ctr -n k8s.io snapshots ls | count snapshots
cat /proc/self/mounts | count mounts
ls /run/netns | count "network namespaces"
ip -o link | count links
find /sys/fs/cgroup -path "*$1*" -type d ! -name burstable ! -name besteffort | count cgroups
nft list ruleset | grep -oE '([0-9]+[.]){3}[0-9]+(/[0-9]+)?' | grep -v / | count "firewall addresses"
ls /var/lib/kubelet/pods | count "pod directories"
ls /var/log/pods | count "log directories"
`;

export async function takeCensus(cluster: NodesCluster): Promise<Census> {
  const counts = new Map<string, number>();
  for (const node of cluster.runningNodes) {
    const text = await cluster.onNode(node, "sh", "-c", census, "census", `${cluster.token}/${node}`);
    for (const line of text.split("\n")) {
      const [, count = "", what = ""] = /^\s*(\d+) (.+)$/.exec(line) ?? [];
      counts.set(`${node} ${what}`, Number(count));
    }
  }
  return counts;
}

/** The resources whose count has grown. */
export function leftovers(before: Census, after: Census): readonly string[] {
  return [...after]
    .filter(([what, count]) => count > (before.get(what) ?? 0))
    .map(([what, count]) => `${what}: ${before.get(what) ?? 0} before, ${count} now`);
}
