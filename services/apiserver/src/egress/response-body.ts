// Reads response bodies from external servers, with limits on size and time.
import { concatBytes } from "@keelson/base";
import type { Clock, HttpClientResponse } from "@keelson/ports";

export type BodyLimits = { readonly bytesMax: number; readonly leftMs: number };

/** Returns the whole body, or the limit that was exceeded. Throws an AppError on network failure. */
export async function readResponseBody(
  response: HttpClientResponse,
  clock: Clock,
  { bytesMax, leftMs }: BodyLimits,
): Promise<Uint8Array | "late" | "too long"> {
  let isLate = leftMs <= 0;
  const timer = clock.after(Math.max(0, leftMs), () => {
    isLate = true;
    response.cancel();
  });
  const pieces: Uint8Array[] = [];
  let length = 0;
  try {
    for await (const piece of response.body) {
      pieces.push(piece);
      length += piece.length;
      if (length > bytesMax) return "too long";
    }
  } finally {
    timer.cancel();
  }
  return isLate ? "late" : concatBytes(pieces);
}
