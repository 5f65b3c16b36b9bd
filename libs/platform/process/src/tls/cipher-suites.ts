// Translates Go's names of TLS cipher suites, which flags take, to OpenSSL's.

/** The suites of TLS 1.2. */
const openSslNames: ReadonlyMap<string, string> = new Map([
  ["TLS_RSA_WITH_AES_128_CBC_SHA", "AES128-SHA"],
  ["TLS_RSA_WITH_AES_256_CBC_SHA", "AES256-SHA"],
  ["TLS_RSA_WITH_AES_128_CBC_SHA256", "AES128-SHA256"],
  ["TLS_RSA_WITH_AES_128_GCM_SHA256", "AES128-GCM-SHA256"],
  ["TLS_RSA_WITH_AES_256_GCM_SHA384", "AES256-GCM-SHA384"],
  ...["RSA", "ECDSA"].flatMap((key): [string, string][] => [
    [`TLS_ECDHE_${key}_WITH_AES_128_CBC_SHA`, `ECDHE-${key}-AES128-SHA`],
    [`TLS_ECDHE_${key}_WITH_AES_256_CBC_SHA`, `ECDHE-${key}-AES256-SHA`],
    [`TLS_ECDHE_${key}_WITH_AES_128_CBC_SHA256`, `ECDHE-${key}-AES128-SHA256`],
    [`TLS_ECDHE_${key}_WITH_AES_128_GCM_SHA256`, `ECDHE-${key}-AES128-GCM-SHA256`],
    [`TLS_ECDHE_${key}_WITH_AES_256_GCM_SHA384`, `ECDHE-${key}-AES256-GCM-SHA384`],
    [`TLS_ECDHE_${key}_WITH_CHACHA20_POLY1305`, `ECDHE-${key}-CHACHA20-POLY1305`],
    [`TLS_ECDHE_${key}_WITH_CHACHA20_POLY1305_SHA256`, `ECDHE-${key}-CHACHA20-POLY1305`],
  ]),
]);

/** As in Go, these are always enabled with TLS 1.3, whatever the list says. */
const tls13Suite = /^TLS_(AES_128_GCM_SHA256|AES_256_GCM_SHA384|CHACHA20_POLY1305_SHA256)$/;
/** Go has these, and Node's OpenSSL does not. */
const legacySuite = /^TLS_((RSA|ECDHE_RSA)_WITH_3DES_EDE_CBC|(RSA|ECDHE_RSA|ECDHE_ECDSA)_WITH_RC4_128)_SHA$/;

export type CipherList = {
  /** OpenSSL's names of the TLS 1.2 suites. */
  readonly ciphers: readonly string[];
  readonly unavailable: readonly string[];
  readonly unknown: readonly string[];
};

export function openSslCiphers(names: readonly string[]): CipherList {
  return {
    ciphers: names.flatMap((name) => openSslNames.get(name) ?? []),
    unavailable: names.filter((name) => legacySuite.test(name)),
    unknown: names.filter((name) => !openSslNames.has(name) && !tls13Suite.test(name) && !legacySuite.test(name)),
  };
}
