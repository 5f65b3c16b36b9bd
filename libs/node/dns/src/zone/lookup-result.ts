// The result of looking up a name in the zone.
import type { DnsRecord } from "../message/record.ts";

export type LookupResult =
  /** The name exists. No answers means that it has no record of that type (NODATA). */
  | {
      readonly kind: "found";
      readonly answers: readonly DnsRecord[];
      /** Addresses of the names in the answers. */
      readonly additionals?: readonly DnsRecord[];
    }
  /** The name is a CNAME. */
  | { readonly kind: "alias"; readonly record: DnsRecord; readonly target: string }
  /** Neither the name nor any name below it exists (NXDOMAIN). */
  | { readonly kind: "absent" }
  /** Not a name of this zone. */
  | { readonly kind: "elsewhere" };

export const nothing: LookupResult = { kind: "found", answers: [] };
export const absent: LookupResult = { kind: "absent" };
