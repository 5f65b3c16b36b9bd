// Ends a process whose work is still under way. `process.exit` does not suit that: it waits for every thread of the pool,
// which a hung disk or file server can hold for ever. It also runs lmdb's exit handler, which closes the database under
// a running commit, and repeats a failed sync. Linux lets the second sync succeed without the lost pages.
import { optionalLibcFunction } from "./libc-function.ts";

const libcExit = optionalLibcFunction("void _exit(int)");

/** Runs no exit handler. Without koffi's addon, and on other systems than Linux, it still waits for the thread pool. */
export function exitAtOnce(code: number): never {
  libcExit()?.(code);
  process.removeAllListeners("exit");
  process.exit(code);
}
