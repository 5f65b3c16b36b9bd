// Signing keys and verification of service account tokens.
export type { JwtKeys } from "./jwt-keys.ts";
export { createJwtKeys } from "./jwt-keys.ts";
export { verifyJwt } from "./jwt-verifier.ts";
export { verifySignature } from "./verify-signature.ts";
