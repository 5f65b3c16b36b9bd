// Cluster DNS without sockets: the message codec, the zone, and responses.
export type { ForwardedQuery } from "./answerer.ts";
export { isSameAddress } from "./addresses.ts";
export { Answerer } from "./answerer.ts";
export type { UpstreamResponse } from "./upstream-responses.ts";
export { upstreamQuery, UpstreamCache, responseForClient, readUpstreamResponse } from "./upstream-responses.ts";
export type { Transport } from "./encoded-response.ts";
export { refuse } from "./encoded-response.ts";
export type { DnsRecord, Message } from "./message/record.ts";
export { headerFlag, internetClass, recordType, responseCode } from "./message/record.ts";
export { decodeMessage } from "./message/decode.ts";
export { StreamReader, withLength } from "./message/stream-reader.ts";
export { encodeMessage } from "./message/encode.ts";
export { ClusterZone } from "./zone/cluster-zone.ts";
