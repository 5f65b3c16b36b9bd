// When the certificates of a cluster end, and what people should know of that.
import { AppError, messageOf } from "@keelson/base";
import { certificatesIn, lifeOf } from "./authority.ts";
import { type AuthorityFiles, type Certificates, isForeign, signerOf, textOf } from "./certificates.ts";

export type Expiration = {
  readonly name: string;
  /** Undefined: it is missing. */
  readonly endsMs: number | undefined;
  /** Who signs it; undefined for an authority. */
  readonly authority: string | undefined;
  /** People renew it themselves. */
  readonly isExternal: boolean;
};

export type Expirations = { readonly certificates: readonly Expiration[]; readonly authorities: readonly Expiration[] };

export function expirationsOf({ held, authorities }: Certificates): Expirations {
  const byName = (one: Expiration, other: Expiration): number => (one.name < other.name ? -1 : 1);
  return {
    certificates: held
      .map((one) => ({
        name: one.name,
        endsMs: lifeOf(one.read() ?? "")?.toMs,
        authority: one.authority?.name ?? "ca",
        isExternal: isForeign(one),
      }))
      .toSorted(byName),
    authorities: authorities
      .map((one) => ({
        name: one.name,
        endsMs: endOf(one),
        authority: undefined,
        isExternal: signerOf(one) === undefined,
      }))
      .toSorted(byName),
  };
}

/** Of the certificate that signs; where people sign elsewhere, of the one that lasts. */
function endOf(authority: AuthorityFiles): number | undefined {
  const signer = signerOf(authority);
  const all = signer === undefined ? certificatesIn(textOf(authority.certificateFile) ?? "") : [signer.certificate];
  const ends = all.flatMap((certificate) => lifeOf(certificate)?.toMs ?? []);
  return ends.length === 0 ? undefined : Math.max(...ends);
}

/** What is renewed by itself never comes so close to its end. */
const warningMs = 30 * 24 * 60 * 60 * 1_000;

/** One line for each thing that people should know. `trouble`: why the last renewal failed. */
export function certificateWarnings(certificates: Certificates, nowMs: number, trouble?: unknown): readonly string[] {
  const all = expirationsOf(certificates);
  const ends = ({ endsMs = 0 }: Expiration): string => `${endsMs < nowMs ? "ended" : "ends"} on ${dayOf(endsMs)}`;
  const known = [...all.certificates, ...all.authorities].filter(({ endsMs }) => endsMs !== undefined);
  const external = known
    .filter(({ isExternal }) => isExternal)
    .toSorted((one, other) => (one.endsMs ?? 0) - (other.endsMs ?? 0));
  const late = known.filter(({ isExternal, endsMs = 0 }) => !isExternal && endsMs - nowMs < warningMs);
  const [first] = external;
  return [
    ...(trouble === undefined ? [] : [`certificates cannot be renewed: ${describe(trouble)}`]),
    ...late.map((one) => `certificate ${one.name} ${ends(one)}, and was not renewed`),
    ...(first === undefined
      ? []
      : [
          `${external.length} certificates are yours to renew (keelson certs check-expiration); ${first.name}, the first, ${ends(first)}`,
        ]),
  ];
}

function describe(trouble: unknown): string {
  return trouble instanceof AppError ? `${trouble.message} (${trouble.code})` : messageOf(trouble);
}

function dayOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10);
}
