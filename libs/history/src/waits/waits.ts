// Explains a stuck object: picks the rule for its resource, and follows related objects down to the root cause.
import { waitDepthMax } from "../limits.ts";
import { isTerminating } from "../json.ts";
import { keyOfRef, resourceName } from "../object-ref.ts";
import type { Found, Reader } from "../reader.ts";
import { deletionWaits } from "./deletion.ts";
import { nodeWaits } from "./node.ts";
import { podWaits } from "./pod.ts";
import { serviceWaits } from "./service.ts";
import { claimWaits } from "./storage.ts";
import type { Wait, WaitRule } from "./wait.ts";
import { conditionWaits, cronJobWaits, deploymentWaits, podOwnerWaits } from "./workloads.ts";

const rules: ReadonlyMap<string, WaitRule> = new Map([
  ["pods", podWaits],
  ["nodes", nodeWaits],
  ["services", serviceWaits],
  ["persistentvolumeclaims", claimWaits],
  ["replicationcontrollers", podOwnerWaits],
  ["deployments.apps", deploymentWaits],
  ["replicasets.apps", podOwnerWaits],
  ["statefulsets.apps", podOwnerWaits],
  ["daemonsets.apps", podOwnerWaits],
  ["jobs.batch", podOwnerWaits],
  ["cronjobs.batch", cronJobWaits],
]);

export function waitsOf(reader: Reader, found: Found, above: readonly string[] = []): Promise<readonly Wait[]> {
  const key = keyOfRef(found.ref);
  if (above.length >= waitDepthMax || above.includes(key)) return Promise.resolve([]);
  const rule = isTerminating(found.object) ? deletionWaits : (rules.get(resourceName(found.ref)) ?? conditionWaits);
  return rule({ reader, descend: (related) => waitsOf(reader, related, [...above, key]) }, found);
}
