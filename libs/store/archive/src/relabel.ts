// Hands the archive of a member that is not running to another cluster. Only the footer of a segment names the cluster.
// Each segment is replaced atomically, so an interrupted call can be repeated.
import { Archive, type ArchiveOptions, writeFile } from "./archive.ts";
import { temporaryName } from "./file-names.ts";
import { writePieceBytes } from "./limits.ts";
import { decodeFooter, encodeFooter, footerBytes, marker } from "./segment/frame.ts";
import type { SegmentFile } from "./segment/segment-file.ts";

/** Gives `newClusterId` to the segments of `options.clusterId`, and leaves all others as they are. */
export async function relabelArchive(options: ArchiveOptions, newClusterId: bigint): Promise<void> {
  const { disk, directory } = options;
  const archive = new Archive(options);
  const temporary = `${directory}/${temporaryName(0)}`;
  try {
    await archive.open(Infinity);
    for (const segment of archive.segments) {
      await writeFile(temporary, relabelledChunks(segment, newClusterId), options);
      await disk.rename(temporary, `${directory}/${segment.name}`);
    }
    await disk.syncDirectory(directory);
  } finally {
    await archive.close();
  }
}

async function* relabelledChunks(segment: SegmentFile, clusterId: bigint): AsyncGenerator<Uint8Array> {
  const end = segment.bytes - footerBytes;
  for (let offset = 0; offset < end; offset += writePieceBytes)
    yield await segment.read(offset, Math.min(writePieceBytes, end - offset));
  const tail = await segment.read(end, footerBytes);
  const { summary, index } = decodeFooter(segment.name, { head: marker, tail, size: segment.bytes });
  yield encodeFooter({ summary: { ...summary, clusterId }, index });
}
