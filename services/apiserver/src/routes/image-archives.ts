// Serves the archives of `keelson image load` to the other machines, which check each against its digest.
import { pathNotFound } from "@keelson/api";
import type { Disk } from "@keelson/ports";
import { type Answer, answerFailure } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";

export type ImageArchivesParts = {
  readonly config: { readonly imageArchiveDir: string | undefined };
  readonly world: { readonly files?: { readonly disk: Disk } | undefined };
};

export const imageArchivesPath = "/image-archives/";
const pieceBytes = 256 * 1024;

export async function serveImageArchive(
  { config, world }: ImageArchivesParts,
  context: RequestContext,
): Promise<Answer> {
  const digest = context.info.path.slice(imageArchivesPath.length);
  const path = `${config.imageArchiveDir}/${digest}.tar`;
  const disk = config.imageArchiveDir === undefined ? undefined : world.files?.disk;
  if (disk === undefined || !/^[0-9a-f]{64}$/.test(digest) || !(await disk.exists(path)))
    return answerFailure(pathNotFound());
  // A download can take minutes, and costs no more than a log stream, which holds no seat either.
  context.leaveSeat?.();
  return { kind: "pieces", code: 200, contentType: "application/x-tar", pieces: piecesOf(disk, path) };
}

async function* piecesOf(disk: Disk, path: string): AsyncGenerator<Uint8Array> {
  const file = await disk.open(path);
  try {
    const size = await file.size();
    for (let offset = 0; offset < size; offset += pieceBytes) yield await file.read(offset, pieceBytes);
  } finally {
    await file.close();
  }
}
