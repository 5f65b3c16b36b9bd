// A hypothetical view of the cluster with one node changed: nominated pods added, or preemption victims removed.
import { termMatches } from "./affinity-terms.ts";
import type { ClusterCache } from "./cluster-cache.ts";
import type { ClusterView } from "./cluster-view.ts";
import type { NodeState } from "./node-state.ts";

/** The same view, with a modified copy of a node replacing the original. */
export function withNode(view: ClusterCache, candidateNode: NodeState): ClusterView {
  const { slot } = candidateNode;
  const present = view.at(slot);
  const newcomers = [...candidateNode.pods.values()].filter(({ key }) => present?.pods.has(key) !== true);
  const supposed: ClusterView = {
    at: (other) => (other === slot ? candidateNode : view.at(other)),
    count: (question) => view.count(question).with(slot, candidateNode.pods.values()),
    termsAbout: (pod) => {
      const found = new Map(view.termsAbout(pod).map((stated) => [stated.id, stated]));
      for (const stated of newcomers.flatMap((other) => other.stated))
        if (termMatches(stated.owner, stated.term, pod, supposed)) found.set(stated.id, stated);
      return [...found.values()];
    },
    nodeCount: view.nodeCount,
    room: view.room,
    group: (key, topologyKey, counts) => view.group(key, topologyKey, counts),
    usersOf: (claim) => {
      const users = newcomers.filter(({ claims }) => claims.some(({ key }) => key === claim));
      const known = view.usersOf(claim);
      return users.length === 0 ? known : new Map([...(known ?? []), ...users.map(({ key }) => [key, slot] as const)]);
    },
    nodesWith: (image) => view.nodesWith(image),
    serviceSelectors: (namespace, labels) => view.serviceSelectors(namespace, labels),
    namespaceLabels: (namespace) => view.namespaceLabels(namespace),
    namespacesChanged: view.namespacesChanged,
    volumes: view.volumes,
    devices: view.devices,
  };
  return supposed;
}
