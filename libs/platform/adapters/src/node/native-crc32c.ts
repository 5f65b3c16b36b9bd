// CRC-32C with the processor's instruction. A store member sums every written byte twice: for its WAL and its state hash.
import { accelerateCrc32c } from "@keelson/base";
import { crc32c } from "@node-rs/crc32";

export function useNativeCrc32c(): void {
  accelerateCrc32c(crc32c);
}
