// The bottom layer, which every other package may import. It has no clock, randomness or I/O.
export { assert, AssertionFailure, must, unreachable } from "./assert.ts";
export { backoffMs, nextBackoffMs, withJitter } from "./backoff.ts";
export { decodeBase64, decodeBase64Loose, encodeBase64, encodeBase64Url } from "./base64.ts";
export type { LogIndex, Revision, Term } from "./brand.ts";
export { firstPassing } from "./binary-search.ts";
export { logIndex, revision, term } from "./brand.ts";
export {
  compareBytes,
  concatBytes,
  emptyBytes,
  equalBytes,
  keyAfter,
  prefixEnd,
  putShortAscii,
  startsWithBytes,
  strictText,
  text,
  toHex,
  utf8,
} from "./bytes.ts";
export { allocateBytes, ByteSlab } from "./byte-slab.ts";
export type { Subject } from "./certificate-subject.ts";
export {
  attributeTypes,
  attributeValues,
  isPrintableString,
  subjectOfCertificate,
  subjectOfRequest,
} from "./certificate-subject.ts";
export { closest, mistypedName } from "./closest.ts";
export { counted } from "./counted.ts";
export { accelerateCrc32c, crc32c, crc32cAgain } from "./crc32c.ts";
export { Deque } from "./deque.ts";
export { type DerElement, derElements, membersOf, oidOf, sequenceIn, tags } from "./der.ts";
export { InFlightMap } from "./in-flight-map.ts";
export { isDockerLogRecord, toCriLogRecord } from "./docker-log.ts";
export { documentText, lossyDocumentText } from "./document-text.ts";
export { formatDuration, parseDuration } from "./duration.ts";
export { AppError, messageOf, messageOfAppError } from "./errors.ts";
export { fnv32, fnv32Offset, fnv32Step, fnv32Text, fnv64 } from "./fnv.ts";
export { fitsHeader, fromHeaderValue, headerTexts, toHeaderValue } from "./http-header.ts";
export type { IpFamily } from "./ip.ts";
export { formatIp, formatIpUncompressed, ipFamily, ipFromNumber, ipToNumber, parseIp, unmapIp } from "./ip.ts";
export { type PemBlock, pemBlocks, pemCertificates } from "./pem.ts";
export type { Prng } from "./prng.ts";
export { createPrng } from "./prng.ts";
export { parseProcessStat } from "./process-stat.ts";
export type { Init } from "./init.ts";
export { byteString, OrderedMap } from "./ordered-map.ts";
export { runToEnd } from "./run-to-end.ts";
export { shellWord } from "./shell.ts";
export { lengthOfVarint, putVarint, readVarint } from "./varint.ts";
export { kubernetesGitVersion, productVersion } from "./version.ts";
export { DecayingPeak } from "./decaying-peak.ts";
export { memoizedOnFiles } from "./memoized-on-files.ts";
export { checkOptions, type OptionRules } from "./option-checker.ts";
export { joinPaths } from "./join-paths.ts";
export { scanTar } from "./tar-reader.ts";
export { fitsTarHeader, sizeOf, tar, type TarEntry } from "./tar-writer.ts";
export { isRecord, jsonFields, tryDecodePercent, tryParseJson } from "./try-parse.ts";
export { withoutLogin } from "./url-login.ts";
