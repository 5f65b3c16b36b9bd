// When the certificates of a cluster expire, and the warnings about that.
import { AppError, messageOf } from "@keelson/base";
import { certificatesIn, validityOf } from "./x509.ts";
import { type CaFiles, type Certificates, dayOf, isExternal, signerOf, textOf } from "./certificates.ts";

export type Expiration = {
  readonly name: string;
  /** Undefined: it is missing. */
  readonly endsMs: number | undefined;
  /** Who signs it; undefined for a CA. */
  readonly authority: string | undefined;
  /** The administrator renews it. */
  readonly isExternal: boolean;
};

export type Expirations = { readonly certificates: readonly Expiration[]; readonly authorities: readonly Expiration[] };

export function expirationsOf({ held, authorities }: Certificates): Expirations {
  const byName = (one: Expiration, other: Expiration): number => (one.name < other.name ? -1 : 1);
  return {
    certificates: held
      .map((one) => ({
        name: one.name,
        endsMs: validityOf(one.read() ?? "")?.toMs,
        authority: one.authority?.name ?? "ca",
        isExternal: isExternal(one),
      }))
      .toSorted(byName),
    authorities: authorities
      .map((one) => ({
        name: one.name,
        endsMs: expiryOf(one),
        authority: undefined,
        isExternal: signerOf(one) === undefined,
      }))
      .toSorted(byName),
  };
}

/** Of the certificate that signs; for an external CA, of the one that lasts longest. */
function expiryOf(authority: CaFiles): number | undefined {
  const signer = signerOf(authority);
  const all = signer === undefined ? certificatesIn(textOf(authority.certificateFile) ?? "") : [signer.certificate];
  const expiries = all.flatMap((certificate) => validityOf(certificate)?.toMs ?? []);
  return expiries.length === 0 ? undefined : Math.max(...expiries);
}

/** Automatic renewal never lets a certificate get this close to its expiry. */
const warningMs = 30 * 24 * 60 * 60 * 1_000;

/** Lines for `keelson status`. `trouble`: why the last renewal failed. */
export function certificateWarnings(certificates: Certificates, nowMs: number, trouble?: unknown): readonly string[] {
  const all = expirationsOf(certificates);
  const expiry = ({ endsMs = 0 }: Expiration): string =>
    `${endsMs < nowMs ? "expired" : "expires"} on ${dayOf(endsMs)}`;
  const known = [...all.certificates, ...all.authorities].filter(({ endsMs }) => endsMs !== undefined);
  const external = known
    .filter(({ isExternal }) => isExternal)
    .toSorted((one, other) => (one.endsMs ?? 0) - (other.endsMs ?? 0));
  const late = known.filter(({ isExternal, endsMs = 0 }) => !isExternal && endsMs - nowMs < warningMs);
  const [first] = external;
  return [
    ...(trouble === undefined ? [] : [`certificates cannot be renewed: ${describe(trouble)}`]),
    ...late.map((one) => `certificate ${one.name} ${expiry(one)}, and was not renewed`),
    ...(first === undefined
      ? []
      : [
          `${external.length} certificates are externally managed (keelson certs check-expiration); ${first.name}, the first, ${expiry(first)}`,
        ]),
  ];
}

/** The problem of certificates that are close to their expiry, whoever should have renewed them. */
export function certificateProblems(
  certificates: Certificates,
  nowMs: number,
): readonly { readonly check: "Certificate"; readonly message: string; readonly remedy: string }[] {
  const all = expirationsOf(certificates);
  const late = [...all.authorities, ...all.certificates].filter(({ endsMs = Infinity }) => endsMs - nowMs < warningMs);
  const [first, ...others] = late.toSorted((one, other) => (one.endsMs ?? 0) - (other.endsMs ?? 0));
  if (first === undefined) return [];
  const { name, endsMs = 0, isExternal } = first;
  const rest = others.length === 0 ? "" : `, and ${others.length} more within 30 days`;
  const cause = isExternal
    ? "Get a new one from its issuer."
    : "The warnings of keelson status say why it was not renewed.";
  return [
    {
      check: "Certificate",
      message: `the certificate ${name} ${endsMs < nowMs ? "expired" : "expires"} on ${dayOf(endsMs)}${rest}`,
      remedy: `${cause} This lists all:\n    keelson certs check-expiration`,
    },
  ];
}

function describe(trouble: unknown): string {
  return trouble instanceof AppError ? `${trouble.message} (${trouble.code})` : messageOf(trouble);
}
