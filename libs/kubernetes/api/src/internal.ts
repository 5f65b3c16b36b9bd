// Names that only Keelson's own packages share. No release promises them.
export {
  type Behaviour,
  behaviourAnnotation,
  behaviourWarnings,
  isScripted,
  parseBehaviour,
} from "./simulation/behaviour.ts";
export { isHelmTest, isSimulatedNode, realContainersHint } from "./simulation/simulated-nodes.ts";
export { domainPrefixedPathProblems } from "./validation/names.ts";
export { referencedResource, uses } from "./object/pod-references.ts";
export {
  deviceClassResourcePrefix,
  extendedClaimAnnotation,
  hasResourceClaims,
  isExtendedResourceClaim,
} from "./devices/resource-claims.ts";
