// What only Keelson's own packages use.
export { localRelayStream, requireRelayHost, startLocalRelay, stopLocalRelay } from "./local-relay.ts";
export { prepareDataDirectory } from "./data-directory.ts";
export { userEncryptionConfigOf } from "./encryption.ts";
export { missingPackages, whySimulated } from "./needs-of-host.ts";
export { packageRoot } from "./package-root.ts";
export { withLocalEncryption } from "./keep-encrypted.ts";
