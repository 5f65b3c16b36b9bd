// Linux's fallocate(2), which Node lacks.
import { optionalLibcFunction } from "./libc-function.ts";

const libcFallocate = optionalLibcFunction("int fallocate(int, int, long, long)");

/**
 * Allocates disk space to a range of a file without writing it, and extends the file to its end. Existing bytes stay as they
 * are. Resolves with false if the disk is full or the system cannot do it; a part may have been allocated then.
 */
export function fallocate(
  descriptor: number,
  range: { readonly offset: number; readonly length: number },
): Promise<boolean> {
  const call = libcFallocate();
  if (call === undefined) return Promise.resolve(false);
  return new Promise((resolve) => {
    call.async(descriptor, 0, range.offset, range.length, (_error: unknown, result: unknown) => resolve(result === 0));
  });
}
