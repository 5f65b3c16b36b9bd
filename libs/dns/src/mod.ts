// Cluster DNS without sockets: the message codec, the zone, and responses.
export type { AnswererOptions, Errand } from "./answerer.ts";
export { isSameAddress } from "./addresses.ts";
export { Answerer } from "./answerer.ts";
export type { PassedAnswer } from "./passed-answers.ts";
export { errandQuery, PassedAnswers, passOn, readPassedAnswer } from "./passed-answers.ts";
export type { Way } from "./ready-answer.ts";
export { refuse } from "./ready-answer.ts";
export type { DnsRecord, Edns, Message, Question, RecordData } from "./message/record.ts";
export { headerFlag, internetClass, recordType, responseCode } from "./message/record.ts";
export { decodeMessage } from "./message/decode.ts";
export { StreamReader, withLength } from "./message/stream-reader.ts";
export { encodeMessage } from "./message/encode.ts";
export type { ClusterZoneOptions } from "./zone/cluster-zone.ts";
export { ClusterZone } from "./zone/cluster-zone.ts";
