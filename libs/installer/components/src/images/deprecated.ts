// Exports of earlier releases that the product no longer uses.
import { AppError } from "@keelson/base";
import { loadArchive, type StoredArchive } from "./archive.ts";

/** @deprecated Use `loadArchive`, or `storeCopy` where the digest is known. */
export async function storeArchive(
  directory: string,
  source: AsyncIterable<Uint8Array>,
  expectedDigest?: string,
): Promise<StoredArchive> {
  const stored = await loadArchive(directory, source);
  if (stored.digest === (expectedDigest ?? stored.digest)) return stored;
  throw new AppError("images.archive", "the archive is damaged: its digest differs");
}
