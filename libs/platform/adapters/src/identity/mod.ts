// Certificates: a process's own, signing of requests, and revocation lists.
export { createCertificateAuthority } from "./certificate-authority.ts";
