// Parses each certificate and key once. The periodic checks look at them hundreds of times, in the process that also relays
// a machine's API traffic, and OpenSSL parses synchronously.
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { LRUCache } from "lru-cache";

/** A control plane has about 30 of each. */
const entriesMax = 128;

const certificates = new LRUCache<string, X509Certificate>({
  max: entriesMax,
  memoMethod: (pem) => new X509Certificate(pem),
});
const privateKeys = new LRUCache<string, KeyObject>({ max: entriesMax, memoMethod: (pem) => createPrivateKey(pem) });

/** The first certificate in the text. Throws if there is none. */
export function parseCertificate(pem: string): X509Certificate {
  return certificates.memo(pem);
}

/** Throws if the text has no private key. */
export function parsePrivateKey(pem: string): KeyObject {
  return privateKeys.memo(pem);
}
