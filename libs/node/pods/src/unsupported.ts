// Pod fields that the kubelet does not support. A pod that sets one is rejected with the field's name, rather than run
// without it. `windowsOptions` are not among them: by definition they apply only on Windows nodes.
import type { Container, Pod } from "@keelson/api";
import { initContainers, mainContainers } from "./pod-spec.ts";

/** A message that names the unsupported field; undefined if a real node can run the pod. */
export function unsupportedReason(pod: Pod, hasUserNamespaces: boolean = false): string | undefined {
  const field = pod.spec?.hostUsers === false && !hasUserNamespaces ? "spec.hostUsers: false" : unsupportedField(pod);
  return field === undefined ? undefined : `${field} is not supported by this node`;
}

function unsupportedField(pod: Pod): string | undefined {
  const lists = { containers: mainContainers(pod), initContainers: initContainers(pod) };
  for (const [list, containers] of Object.entries(lists))
    for (const [index, container] of containers.entries()) {
      const field = unsupportedInContainer(container);
      if (field !== undefined) return `spec.${list}[${index}].${field}`;
    }
  return undefined;
}

function unsupportedInContainer({ restartPolicyRules = [] }: Container): string | undefined {
  const rule = restartPolicyRules.findIndex(({ action }) => action !== "Restart" && action !== "RestartAllContainers");
  return rule < 0 ? undefined : `restartPolicyRules[${rule}].action: ${restartPolicyRules[rule]?.action}`;
}
