// What the API server, the kubelet and the simulated runtime share about nodes that run no programs.
import { type Fields, stringAt } from "../object/fields.ts";

/** Ends each message about something that a simulated container cannot do. */
export const realContainersHint =
  "for real containers, create a cluster as root on Linux with `keelson up --runtime containerd`";

/** Whether the node's runtime is `hollow`. */
export function isSimulatedNode(node: Fields): boolean {
  return stringAt(node, "status", "nodeInfo", "containerRuntimeVersion").startsWith("hollow:");
}

/** Whether these are the annotations of an object that `helm test` creates. */
export function isHelmTest(annotations: Readonly<Record<string, string>> | undefined): boolean {
  return /(^|,)\s*test(-success)?\s*(,|$)/.test(annotations?.["helm.sh/hook"] ?? "");
}
