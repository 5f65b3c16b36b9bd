// SHA-256 of a text, for names that upstream derives from one.
import { hash } from "node:crypto";

export function sha256Hex(text: string): string {
  return hash("sha256", text, "hex");
}
