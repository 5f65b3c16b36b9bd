// Names that only Keelson's own packages use. They are not promised to other programs.
export { attributesClassProtectionController } from "./persistentvolume/attributes-class-protection.ts";
export { podClaimAnnotation } from "./resourceclaim/pod-claims.ts";
