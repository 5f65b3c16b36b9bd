// Deprecated aliases of renamed exports.
export { createCa as createAuthority, validityOf as lifeOf } from "./x509.ts";
