// Linux's fallocate(2), which Node lacks. koffi is loaded at the first use.
import { createRequire } from "node:module";
import type * as Koffi from "koffi";

type Call = ReturnType<ReturnType<typeof Koffi.load>["func"]>;

let loaded: Call | "unavailable" | undefined;

/**
 * Allocates disk space to a range of a file without writing it, and extends the file to its end. Existing bytes stay as they
 * are. Resolves with false if the disk is full or the system cannot do it; a part may have been allocated then.
 */
export function fallocate(
  descriptor: number,
  range: { readonly offset: number; readonly length: number },
): Promise<boolean> {
  const call = (loaded ??= load());
  if (call === "unavailable") return Promise.resolve(false);
  return new Promise((resolve) => {
    call.async(descriptor, 0, range.offset, range.length, (_error: unknown, result: unknown) => resolve(result === 0));
  });
}

function load(): Call | "unavailable" {
  if (process.platform !== "linux") return "unavailable";
  try {
    const koffi = createRequire(import.meta.url)("koffi") as typeof Koffi;
    return koffi.load(null).func("int fallocate(int, int, long, long)");
  } catch {
    return "unavailable"; // koffi's addon is an optional dependency
  }
}
