// CAs, certificates and kubeconfig files: issued, renewed and rotated.
export { advanceAuthorities, ensureAuthorities, type FindHeir, makeHeir } from "./authorities.ts";
export {
  certificatesIn,
  createAuthority,
  createSigningKey,
  issueCertificate,
  type KeyPair,
  type LeafSubject,
  type Life,
  lifeOf,
} from "./authority.ts";
export {
  type AuthorityFiles,
  type Certificates,
  type Held,
  heldInFiles,
  isForeign,
  renew,
  renewDue,
  signerOf,
  textOf,
} from "./certificates.ts";
export { certificateWarnings, type Expiration, type Expirations, expirationsOf } from "./expirations.ts";
export { keepRenewed } from "./keep-renewed.ts";
export { renderKubeconfig } from "./kubeconfig.ts";
export { purposeOf } from "./purposes.ts";
export { componentUsers, nodeUser } from "./users.ts";
