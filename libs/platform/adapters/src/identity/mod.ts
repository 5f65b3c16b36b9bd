// Certificates: a process's own, signing of requests, and revocation lists.
export type { AuthorityFiles } from "./certificate-authority.ts";
export { createCertificateAuthority } from "./certificate-authority.ts";
export { createOwnCertificates } from "./own-certificates.ts";
export { createSelfSigned } from "./self-signed.ts";
export { readRevocationList } from "./revocation-list.ts";
