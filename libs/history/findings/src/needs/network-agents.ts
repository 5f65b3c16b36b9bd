// A node's network needs its agents: the network plug-in and the Service proxy. They are the pods of DaemonSets in the
// host's network that mount the folders of CNI, or that are in kube-system.
import { controllerReference, fieldAt, type JsonObject, objectsAt, textAt } from "@keelson/api";
import { isActive, isPodHealthy } from "../cluster/pods.ts";
import { podsOf, templateOf } from "../cluster/workloads.ts";
import { type Context, type Problem, problemsOf } from "../rule.ts";

/** The problems of the network's agents on a node. Those of the plug-in hide the others, which may follow from them. */
export function networkAgentProblems(context: Context, node: string): readonly Problem[] {
  const { cluster } = context;
  const byNode = cluster.once(networkAgentProblems, "", () => {
    const plugins = cluster.list("daemonsets.apps", "").filter((set) => installsPlugin(templateOf(set)));
    const agents = [
      ...new Set([...plugins.flatMap((set) => podsOf(cluster, set)), ...cluster.list("pods", "kube-system")]),
    ]
      .filter(
        ({ object }) => fieldAt(object, "spec", "hostNetwork") === true && isActive(object) && !isPodHealthy(object),
      )
      .filter(({ object }) => textAt(controllerReference(object), "kind") === "DaemonSet");
    return Map.groupBy(agents, ({ object }) => textAt(object, "spec", "nodeName"));
  });
  const agents = byNode.get(node) ?? [];
  const ofPlugin = agents.filter(({ object }) => installsPlugin(object));
  return problemsOf(context, ofPlugin.length > 0 ? ofPlugin : agents);
}

function installsPlugin(pod: JsonObject): boolean {
  return objectsAt(pod, "spec", "volumes").some((volume) => /\/cni\b/.test(textAt(volume, "hostPath", "path")));
}
