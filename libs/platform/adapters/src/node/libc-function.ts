// Functions of Linux's C library that Node lacks, and that a caller can do without.
import { createRequire } from "node:module";
import type * as Koffi from "koffi";

type LibcFunction = ReturnType<ReturnType<typeof Koffi.load>["func"]>;

/** Returns a getter that loads koffi at its first use. It gives undefined if the system lacks the function. */
export function optionalLibcFunction(prototype: string): () => LibcFunction | undefined {
  let loaded: { readonly call: LibcFunction | undefined } | undefined;
  return () => (loaded ??= { call: load(prototype) }).call;
}

function load(prototype: string): LibcFunction | undefined {
  if (process.platform !== "linux") return undefined;
  try {
    return (createRequire(import.meta.url)("koffi") as typeof Koffi).load(null).func(prototype);
  } catch {
    return undefined; // koffi's addon is an optional dependency, and musl lacks some of glibc's functions
  }
}
