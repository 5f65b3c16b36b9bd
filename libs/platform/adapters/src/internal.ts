// Names that only Keelson's own packages use. No release promises them.
export { GzipStream } from "./http/compress.ts";
export type { OidcRenewalRequest } from "./identity/oidc-renewal-main.ts";
export { commandLineOf } from "./node/command-line.ts";
export { ConnectionBudget } from "./node/connection-budget.ts";
export { exitAtOnce } from "./node/exit-at-once.ts";
export { createNodeTcpChallenges } from "./node/tcp-challenges.ts";
