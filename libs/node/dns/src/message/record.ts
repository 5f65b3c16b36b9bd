// Messages and records as values. Names are text without the last dot; a dot, a backslash or an unprintable byte
// inside a label is written `\DDD`, so that every name has exactly one text.

export const recordType = {
  A: 1,
  NS: 2,
  CNAME: 5,
  SOA: 6,
  PTR: 12,
  TXT: 16,
  AAAA: 28,
  SRV: 33,
  OPT: 41,
  ANY: 255,
} as const;

/** Response codes (RFC 1035 4.1.1, RFC 6891 9). */
export const responseCode = {
  noError: 0,
  formatError: 1,
  serverFailure: 2,
  noSuchName: 3,
  notImplemented: 4,
  refused: 5,
  badVersion: 16,
} as const;

/** Bits of the second header word. */
export const headerFlag = {
  response: 0x8000,
  opcode: 0x7800,
  authoritative: 0x0400,
  truncated: 0x0200,
  recursionDesired: 0x0100,
  recursionAvailable: 0x0080,
  checkingDisabled: 0x0010,
  code: 0x000f,
} as const;

export const internetClass = 1;

export type RecordData =
  /** 4 bytes make an A record, 16 an AAAA record. */
  | { readonly kind: "address"; readonly address: Uint8Array }
  | { readonly kind: "name"; readonly type: "CNAME" | "NS" | "PTR"; readonly target: string }
  | {
      readonly kind: "service";
      readonly priority: number;
      readonly weight: number;
      readonly port: number;
      readonly target: string;
    }
  | { readonly kind: "text"; readonly texts: readonly Uint8Array[] }
  | {
      readonly kind: "authority";
      readonly server: string;
      readonly mailbox: string;
      readonly serial: number;
      readonly refreshSeconds: number;
      readonly retrySeconds: number;
      readonly expireSeconds: number;
      /** The negative-caching TTL (the SOA's MINIMUM field). */
      readonly absentSeconds: number;
    }
  /** Any other type, undecoded. */
  | { readonly kind: "raw"; readonly code: number; readonly bytes: Uint8Array };

export type DnsRecord = {
  readonly name: string;
  readonly ttlSeconds: number;
  readonly data: RecordData;
};

export type Question = { readonly name: string; readonly type: number; readonly class: number };

export type Message = {
  readonly id: number;
  /** Bits of `headerFlag`; the lowest four are the response code. */
  readonly flags: number;
  readonly questions: readonly Question[];
  readonly answers: readonly DnsRecord[];
  readonly authorities: readonly DnsRecord[];
  /** Without the EDNS record. */
  readonly additionals: readonly DnsRecord[];
  readonly edns: Edns | undefined;
};

/** What the OPT record of EDNS says (RFC 6891). */
export type Edns = { readonly payloadBytes: number; readonly version: number; readonly isDnssecOk: boolean };

export function typeOf(data: RecordData): number {
  switch (data.kind) {
    case "address":
      return data.address.length === 4 ? recordType.A : recordType.AAAA;
    case "name":
      return recordType[data.type];
    case "service":
      return recordType.SRV;
    case "text":
      return recordType.TXT;
    case "authority":
      return recordType.SOA;
    case "raw":
      return data.code;
  }
}
