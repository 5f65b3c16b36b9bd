// CRC-32C with the processor's instruction. A store member sums every written byte twice: for its WAL and its state hash.
import { accelerateCrc32c } from "@keelson/base";
import type * as Crc32 from "@node-rs/crc32";
import { requireAddon } from "./addons.ts";

export function useNativeCrc32c(): void {
  accelerateCrc32c((requireAddon("@node-rs/crc32") as typeof Crc32).crc32c);
}
