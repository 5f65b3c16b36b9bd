// The reclaim policy of a volume whose claim an undo replaces. The planner and the client both use this.
//
// The policy must be Retain from before the claim goes until the volume is Bound to the new one:
// 1. The claim goes, and the volume controller sets the phase Released.
// 2. A write names the new claim in `claimRef`. The phase is part of the status, so it is still Released.
// 3. A provisioner deletes the data of any version that is Released and has the policy Delete. It does not look at the claim.
import { fieldAt, type JsonObject, textAt, volumeAnnotations } from "@keelson/api";
import { withField } from "@keelson/history";

const policyPath = ["spec", "persistentVolumeReclaimPolicy"];

/** This annotation lets a second run of an interrupted undo give the policy back. */
const formerPolicyPath = ["metadata", "annotations", "keelson.dev/former-reclaim-policy"];

/** Returns the volume's reclaim policy, or an empty string without a volume. */
export function reclaimPolicyOf(volume: JsonObject | undefined): string {
  return textAt(volume, ...policyPath);
}

/** True if the volume keeps its data when its claim goes. */
export function isRetained(volume: JsonObject | undefined): boolean {
  return reclaimPolicyOf(volume) === "Retain";
}

/** Returns the volume with the policy Retain, and with a record of its present policy and of the claim that is being saved. */
export function retainedFor(volume: JsonObject, claimUid: string): JsonObject {
  if (isRetained(volume)) return volume;
  return withField(withRetain(volume), formerPolicyPath, recordOf(reclaimPolicyOf(volume), claimUid));
}

/** Returns the volume with the policy Retain. */
export function withRetain(volume: JsonObject): JsonObject {
  return withField(volume, policyPath, "Retain");
}

/** Returns the policy that an undo has suspended to save this claim. A record for an earlier claim is out of date. */
export function suspendedPolicyOf(volume: JsonObject, claimUid: string): string | undefined {
  return ["Delete", "Recycle"].find((policy) => textAt(volume, ...formerPolicyPath) === recordOf(policy, claimUid));
}

/** Returns the volume with this policy, and without the record of a suspended one. */
export function withReclaimPolicy(volume: JsonObject, policy: string): JsonObject {
  return withField(withField(volume, formerPolicyPath, undefined), policyPath, policy);
}

/** True if a provisioner that sees this version of a volume deletes its data. */
export function isReclaimable(volume: JsonObject | undefined): boolean {
  const hasProvisioner =
    fieldAt(volume, "metadata", "annotations", volumeAnnotations.provisionedBy) !== undefined ||
    fieldAt(volume, "spec", "csi") !== undefined;
  return hasProvisioner && textAt(volume, "status", "phase") === "Released" && !isRetained(volume);
}

function recordOf(policy: string, claimUid: string): string {
  return `${policy}, for the claim ${claimUid}`;
}
