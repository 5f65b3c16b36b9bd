// What only Keelson's own packages use.
export { localRelayStream, requireRelayHost, startLocalRelay, stopLocalRelay } from "./local-relay.ts";
