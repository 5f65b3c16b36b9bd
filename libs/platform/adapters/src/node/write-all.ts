// Writes a whole buffer at an offset of a file, also if the system takes it in parts.
import { write } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { countTraffic } from "../memory/tune-program.ts";

/** Uses callbacks, which are cheaper than the handle's promises: sequential requests each cost one WAL write. */
export function writeAll({ fd }: FileHandle, bytes: Uint8Array, offset: number): Promise<void> {
  countTraffic(bytes.length);
  return new Promise((resolve, reject) => {
    const writeFrom = (done: number): void => {
      write(fd, bytes, done, bytes.length - done, offset + done, (error, written) => {
        if (error !== null) reject(error);
        else if (done + written < bytes.length) writeFrom(done + written);
        else resolve();
      });
    };
    writeFrom(0);
  });
}
