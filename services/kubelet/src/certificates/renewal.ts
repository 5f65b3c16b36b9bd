// Decides when a certificate is due for renewal. Pure.
import { isSameAddress } from "@keelson/api";
import type { CertificateFacts, OwnNames } from "@keelson/ports";

/**
 * Between 70 and 90 percent of its lifetime, by a random number from 0 to 1, so that nodes that joined together do not
 * renew together. Immediately if the certificate is invalid or lacks a name.
 */
export function renewalMs(facts: CertificateFacts | undefined, wanted: OwnNames, random: number): number {
  if (facts === undefined || !hasNames(facts, wanted)) return 0;
  return facts.beginsMs + (facts.endsMs - facts.beginsMs) * (0.7 + 0.2 * random);
}

function hasNames({ commonName, dnsNames, addresses }: CertificateFacts, wanted: OwnNames): boolean {
  return (
    commonName === wanted.commonName &&
    wanted.dnsNames.every((name) => dnsNames.includes(name)) &&
    wanted.addresses.every((address) => addresses.some((one) => isSameAddress(one, address)))
  );
}
