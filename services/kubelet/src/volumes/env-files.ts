// Reads the file of a `fileKeyRef`. A container wrote it, so it may be a link out of the volume, a FIFO or huge.
import { AppError, strictText } from "@keelson/base";
import type { FileTree } from "@keelson/ports";
import { envFileBytesMax } from "../limits.ts";

/** Undefined if the file does not exist. Throws AppError if it cannot be used. */
export async function readEnvFile(files: FileTree, volume: string, path: string): Promise<string | undefined> {
  if ((await files.look(`${volume}/${path}`)) === undefined) return undefined;
  const unusable = (cause?: unknown): AppError =>
    new AppError("kubelet.env-file", `"${path}" must be a file of at most ${envFileBytesMax} bytes within its volume`, {
      cause,
    });
  const pinned = await files.pin(volume, path).catch((cause: unknown) => Promise.reject(unusable(cause)));
  try {
    if (pinned.facts.kind !== "file") throw unusable();
    const bytes = await files.read(pinned.path, { lastBytes: envFileBytesMax + 1, follow: true });
    if (bytes.length > envFileBytesMax) throw unusable();
    const text = strictText(bytes);
    if (text === undefined) throw new AppError("kubelet.env-file", `"${path}" is not valid UTF-8`);
    return text;
  } finally {
    await pinned.release();
  }
}
