// Undoes the compression of an archive or a layer, which is recognized by its first bytes.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { PassThrough, type Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { constants, createGunzip, createZstdDecompress } from "node:zlib";
import { AppError } from "@keelson/base";
import { findProgram } from "@keelson/supervisor";

type Bytes = AsyncIterable<Uint8Array>;

/** By the first bytes, in hex. */
const formats: readonly (readonly [RegExp, (source: Bytes) => Bytes])[] = [
  [/^1f8b08/, fromGzip],
  // pzstd begins with a skippable frame.
  [/^(28b52ffd|5.2a4d18)/, fromZstd],
  [/^fd377a585a00/, (source) => throughProgram("xz", source)],
  [/^425a683[1-9]314159/, (source) => throughProgram("bzip2", source)],
  [/^(04224d18|02214c18)/, (source) => throughProgram("lz4", source)],
];
const magicBytes = 8;
/** What `zstd --long=31` needs. */
const windowLogMax = 31;

/** Bytes that are not compressed pass unchanged. */
export async function* decompressed(source: Bytes): AsyncGenerator<Uint8Array> {
  const pieces = source[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < magicBytes) {
    const next = await pieces.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  async function* all(): AsyncGenerator<Uint8Array> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => pieces };
  }
  const format = formats.find(([magic]) => magic.test(head.toString("hex", 0, magicBytes)));
  yield* format === undefined ? all() : format[1](all());
}

/** With `Readable.compose`, the error of a truncated file would be an uncaught exception. */
function fromGzip(source: Bytes): Bytes {
  const output = createGunzip();
  pipeline(source, output).catch(() => undefined); // the error surfaces where the output is read
  return output;
}

function fromZstd(source: Bytes): Bytes {
  const output = new PassThrough();
  writeZstdFrames(source, output).then(
    () => output.end(),
    (error: Error) => output.destroy(error),
  );
  return output;
}

/** Node's decoder stops at the end of a frame, and a file may have many. */
async function writeZstdFrames(source: Bytes, output: Writable): Promise<void> {
  const open = () => {
    const decoder = createZstdDecompress({ params: { [constants.ZSTD_d_windowLogMax]: windowLogMax } });
    const done = (async () => {
      for await (const piece of decoder.iterator({ destroyOnReturn: false }))
        if (!output.write(piece)) await once(output, "drain");
    })();
    done.catch(() => undefined); // the error surfaces where it is awaited
    return { decoder, done };
  };
  let frame = open();
  for await (let piece of source) {
    while (piece.length > 0) {
      const { decoder, done } = frame;
      const before = decoder.bytesWritten;
      await Promise.race([done, new Promise((resolve) => decoder.write(piece, resolve))]);
      piece = piece.subarray(decoder.bytesWritten - before);
      if (piece.length === 0) break;
      await done;
      frame = open();
    }
  }
  frame.decoder.end();
  await frame.done;
}

async function* throughProgram(program: string, source: Bytes): AsyncGenerator<Uint8Array> {
  const path = findProgram(program);
  if (path === undefined)
    throw new AppError("images.archive", `the archive is compressed with ${program}, which is not installed`);
  const child = spawn(path, ["-dc"], { stdio: ["pipe", "pipe", "ignore"] });
  const closed = once(child, "close");
  const fed = pipeline(source, child.stdin);
  fed.catch(() => undefined); // the error surfaces where it is awaited
  yield* child.stdout;
  if ((await closed)[0] !== 0) throw new AppError("images.archive", `${program} cannot decompress the archive`);
  await fed;
}
