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

/**
 * The renewal is due at `atWallMs`, or after `afterMs` of monotonic time if that comes first, as on a node whose clock is
 * behind. If a certificate that `isNew` seems due already, the clock is ahead and only the monotonic time counts.
 */
export function renewalTimes(
  facts: CertificateFacts | undefined,
  wanted: OwnNames,
  now: { readonly random: number; readonly wallMs: number; readonly isNew: boolean },
): { readonly atWallMs: number; readonly afterMs: number } {
  const atWallMs = renewalMs(facts, wanted, now.random);
  if (facts === undefined || atWallMs === 0) return { atWallMs: 0, afterMs: 0 };
  const afterMs = atWallMs - facts.beginsMs;
  // Half, because signers backdate certificates.
  if (now.isNew && atWallMs <= now.wallMs) return { atWallMs: Number.POSITIVE_INFINITY, afterMs: afterMs / 2 };
  return { atWallMs, afterMs };
}

function hasNames({ commonName, dnsNames, addresses }: CertificateFacts, wanted: OwnNames): boolean {
  return (
    commonName === wanted.commonName &&
    wanted.dnsNames.every((name) => dnsNames.includes(name)) &&
    wanted.addresses.every((address) => addresses.some((one) => isSameAddress(one, address)))
  );
}
