// CAs, certificates and kubeconfig files: issued, renewed and rotated.
export {
  advanceCaRotations,
  createNextCa,
  ensureCas,
  ensureServiceAccountKey,
  type FindNextCa,
  nextKeyFile,
  rotateOnSchedule,
} from "./ca-files.ts";
export {
  type CaFiles,
  certificateInFiles,
  type Certificates,
  crossSignedFile,
  isExternal,
  type ManagedCertificate,
  reissue,
  renew,
  renewDue,
  signerOf,
  textOf,
} from "./certificates.ts";
export { certificateProblems, certificateWarnings, type Expiration, expirationsOf } from "./expirations.ts";
export { keepRenewed } from "./keep-renewed.ts";
export { renderKubeconfig } from "./kubeconfig.ts";
export { dataDirLayout, kubeadmLayout, type PkiFiles, pkiFiles } from "./layouts.ts";
export { type CaRole, frontProxyCommonName, kubeletClientCommonName, splitSans } from "./leaves.ts";
export { purposeOf } from "./purposes.ts";
export { createEnvelopeKeys, decryptWith, encryptTo, envelopeKeyId, type EnvelopeKeys } from "./rotation/envelope.ts";
export {
  type MachineReport,
  nextMachinePhase,
  phaseDescriptions,
  planRotation,
  type RotationAction,
  type RotationMachine,
  type RotationOptions,
  type RotationPhase,
  rotationPhases,
  type RotationProgress,
  tokenGraceNotice,
  whyNotSkip,
} from "./rotation/plan.ts";
export {
  applyRotationPhase,
  createNextKeys,
  nextCa,
  type NextKeys,
  requireRotatable,
  settleMs,
} from "./rotation/steps.ts";
export { namesOf } from "./subject.ts";
export { cloudControllerUser, componentUsers, nodeUser } from "./users.ts";
export {
  bundleOf,
  certificatesIn,
  createCa,
  createSigningKey,
  crossSign,
  fingerprintOf,
  hasIssuerName,
  isPair,
  isSignedBy,
  issueCertificate,
  type KeyPair,
  type LeafSubject,
  ownerOf,
  type Validity,
  validityOf,
} from "./x509.ts";
