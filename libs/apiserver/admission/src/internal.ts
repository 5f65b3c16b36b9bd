// Names that only Keelson's own packages share. No release promises them.
export { podAmounts } from "./resources/amounts.ts";
export { podsOfExtendedClaims, usageBeyondPod } from "./resources/quota-extended-claims.ts";
export { isResourceClaim } from "./resources/quota-usage.ts";
