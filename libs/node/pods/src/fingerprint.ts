// A 128-bit non-cryptographic hash of a string. It detects accidental changes, not deliberate collisions.
import { fnv32Offset, fnv32Step } from "@keelson/base";

export function fingerprint(text: string): string {
  const lanes = [fnv32Offset, 0x050c5d1f, 0xc2b2ae35, 0x27d4eb2f];
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    for (let lane = 0; lane < lanes.length; lane++) {
      const mixed = fnv32Step(lanes[lane] ?? 0, unit + lane);
      lanes[lane] = mixed ^ (mixed >>> 15);
    }
  }
  return lanes.map((lane) => (lane >>> 0).toString(16).padStart(8, "0")).join("");
}
