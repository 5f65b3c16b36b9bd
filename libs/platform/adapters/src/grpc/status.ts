// gRPC's use of HTTP/2 headers: response headers, trailers, status messages and timeouts, as in "gRPC over HTTP2".
import { tryDecodePercent } from "@keelson/base";
import { HeaderList } from "@keelson/http2";
import type { RpcStatusCode } from "@keelson/ports";

export type CallStatus = { readonly code: RpcStatusCode; readonly details: string };

const head = [
  [":status", "200"],
  ["content-type", "application/grpc"],
] as const;

/** Before the first message. */
export const responseHead = new HeaderList(head);
/** The trailers of a successful call. */
export const okTrailers = new HeaderList([["grpc-status", "0"]]);

export function statusTrailers(status: CallStatus): HeaderList {
  return new HeaderList([], statusFields(status));
}

/** A Trailers-Only response, for a call without messages. */
export function statusOnly(status: CallStatus | undefined): HeaderList {
  return new HeaderList(head, status === undefined ? [["grpc-status", "0"]] : statusFields(status));
}

function statusFields({ code, details }: CallStatus): [name: string, value: string][] {
  return [
    ["grpc-status", String(code)],
    ["grpc-message", encodeStatusText(details)],
  ];
}

/**
 * Percent-encodes `grpc-message`. Printable ASCII is kept, except for `%` and for leading and trailing spaces, which a
 * header value must not have.
 */
function encodeStatusText(text: string): string {
  return encodeURIComponent(text.toWellFormed())
    .replace(/%[2-7][0-9A-F]/g, (escape) =>
      escape === "%25" || escape === "%7F" ? escape : decodeURIComponent(escape),
    )
    .replace(/^ | $/g, "%20");
}

/** Decodes `grpc-message`; invalid percent-encoding is left as it is. */
export function decodeStatusText(encoded: string): string {
  return tryDecodePercent(encoded) ?? encoded;
}

/** `grpc-timeout` for so many ms: at most eight digits. */
export function writeTimeout(ms: number): string {
  const whole = Math.max(0, Math.ceil(ms));
  return whole < 1e8 ? `${whole}m` : `${Math.min(99_999_999, Math.ceil(whole / 1_000))}S`;
}
