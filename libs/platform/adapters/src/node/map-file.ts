// mmap(2), which Node lacks. koffi is loaded at the first use.
import { createRequire } from "node:module";
import type * as Koffi from "koffi";

export interface FileMapping {
  /** Reading it after `unmap`, or a view of it, ends the process. */
  readonly bytes: Uint8Array;
  unmap(): void;
}

type Mapper = (descriptor: number, length: number) => FileMapping | undefined;

const protRead = 1;
const mapShared = 1;
const mapFailed = BigInt.asUintN(64, -1n);

let mapper: Mapper | undefined;
let mappedBytes = 0;

/** Maps the first bytes of an open file for reading; undefined if the system cannot. The file may then be closed. */
export function mapFile(descriptor: number, length: number): FileMapping | undefined {
  return (mapper ??= load())(descriptor, length);
}

/** The size of all mappings. V8 counts them as external memory, although they belong to the page cache. */
export function mappedFileBytes(): number {
  return mappedBytes;
}

function load(): Mapper {
  try {
    return createMapper(createRequire(import.meta.url)("koffi") as typeof Koffi);
  } catch {
    return () => undefined; // koffi's addon is an optional dependency
  }
}

function createMapper(koffi: typeof Koffi): Mapper {
  const libc = koffi.load(null);
  const mmap = libc.func("void *mmap(void *, size_t, int, int, int, long)");
  const munmap = libc.func("int munmap(void *, size_t)");
  return (descriptor, length) => {
    const pointer: unknown = mmap(null, length, protRead, mapShared, descriptor, 0);
    if (BigInt.asUintN(64, koffi.address(pointer)) === mapFailed) return undefined;
    mappedBytes += length;
    const unmap = (): void => {
      mappedBytes -= length;
      munmap(pointer, length);
    };
    return { bytes: new Uint8Array(koffi.view(pointer, length)), unmap };
  };
}
