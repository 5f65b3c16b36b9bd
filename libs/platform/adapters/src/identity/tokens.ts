// Signing keys and verification of service account tokens.
export { createJwtKeys } from "./jwt-keys.ts";
export { verifyJwt } from "./jwt-verifier.ts";
export { verifySignature } from "./verify-signature.ts";
