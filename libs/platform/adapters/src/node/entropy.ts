// Random bytes from the kernel. Callers need a few bytes many times per request, so they are fetched in larger blocks.
import { randomFillSync } from "node:crypto";
import type { Entropy } from "@keelson/ports";

const pieceBytes = 4_096;

export function createNodeEntropy(): Entropy {
  const piece = new Uint8Array(pieceBytes);
  let used = pieceBytes;
  return {
    bytes: (length) => {
      if (length > pieceBytes / 8) return randomFillSync(new Uint8Array(length));
      if (used + length > pieceBytes) {
        randomFillSync(piece);
        used = 0;
      }
      const bytes = piece.slice(used, used + length);
      // Erase the bytes that were handed out.
      piece.fill(0, used, used + length);
      used += length;
      return bytes;
    },
  };
}
