// Backups below a prefix of an S3 bucket. Large ones are uploaded in parts; an upload that fails is aborted.
import { AppError, messageOf } from "@keelson/base";
import { ChunkReader } from "./chunks.ts";
import { s3ListPagesMax, s3PartBytes, s3PartsMax } from "./limits.ts";
import { type S3Access, S3Client } from "./s3-client.ts";
import { element, elementsOf, textOf } from "./s3-xml.ts";
import type { BackupStorage, NameRange, StoredFile } from "./storage.ts";

/** `path` has no slash at either end, and may be empty. */
export type S3Place = { readonly bucket: string; readonly path: string; readonly access: S3Access };

type Session = { readonly client: S3Client; readonly signal: AbortSignal | undefined };

/** `signal` stops transfers. The requests that clean up after them ignore it. */
export function s3Storage({ bucket, path, access }: S3Place, signal?: AbortSignal): BackupStorage {
  const client = new S3Client(access, bucket);
  const session = { client, signal };
  const prefix = path === "" ? "" : `${path}/`;
  const remove = (file: string): Promise<void> => deleteIfThere(client, prefix + file, {});
  return {
    locate: (file) => `s3://${bucket}/${prefix}${file}`,
    list: (range = { prefix: "" }) => listObjects(session, prefix, range),
    read: (file) => client.download(prefix + file, signal),
    remove,
    // The service checks the request's checksum, and shows an object only when it is whole.
    put: async (file, body) => void (await client.call({ method: "PUT", key: prefix + file, body, signal })),
    // One page is enough: what it leaves out is found the next time.
    listUnfinished: async () => {
      const { xml } = await client.call({ method: "GET", query: { uploads: "", prefix }, signal });
      return elementsOf(xml, "Upload").map((upload) => {
        const key = textOf(upload, "Key") ?? "";
        const uploadId = textOf(upload, "UploadId") ?? "";
        return { file: key.slice(prefix.length), discard: () => deleteIfThere(client, key, { uploadId }) };
      });
    },
    write: async (file, contents, verify) => {
      const key = prefix + file;
      const reader = new ChunkReader(contents);
      try {
        const isSmall = (await reader.peek(s3PartBytes + 1)).length <= s3PartBytes;
        if (isSmall) await client.call({ method: "PUT", key, body: await reader.read(s3PartBytes), signal });
        else await uploadInParts(session, key, reader);
        await verify(client.download(key, signal));
      } catch (error) {
        // Even a request that failed may have created the object. The first error is the one that explains.
        await Promise.allSettled([remove(file)]);
        throw error;
      } finally {
        await reader.close();
      }
    },
  };
}

async function listObjects(
  { client, signal }: Session,
  prefix: string,
  range: NameRange,
): Promise<readonly StoredFile[]> {
  const files: StoredFile[] = [];
  let continuation: Record<string, string> = range.after === undefined ? {} : { "start-after": prefix + range.after };
  for (let page = 0; page < s3ListPagesMax; page++) {
    const query = { "list-type": "2", delimiter: "/", prefix: prefix + range.prefix, ...continuation };
    const { xml } = await client.call({ method: "GET", query, signal });
    if (xml?.name !== "ListBucketResult") throw notS3("a list of objects");
    for (const entry of elementsOf(xml, "Contents"))
      files.push({ file: (textOf(entry, "Key") ?? "").slice(prefix.length), bytes: Number(textOf(entry, "Size")) });
    if (textOf(xml, "IsTruncated") !== "true") return files;
    const token = textOf(xml, "NextContinuationToken");
    if (token === undefined) throw notS3("a continuation token");
    continuation = { "continuation-token": token };
  }
  throw new AppError("backup.bucket-failed", "there are too many objects to list; give backups a prefix of their own");
}

async function uploadInParts({ client, signal }: Session, key: string, reader: ChunkReader): Promise<void> {
  const uploadId = textOf((await client.call({ method: "POST", key, query: { uploads: "" } })).xml, "UploadId");
  if (uploadId === undefined) throw notS3("an upload ID");
  try {
    const parts: string[] = [];
    while (!(await reader.isAtEnd())) {
      if (parts.length === s3PartsMax)
        throw new AppError(
          "backup.bucket-failed",
          `the backup has more than ${s3PartsMax} parts; write it to a directory`,
        );
      const partNumber = String(parts.length + 1);
      const body = await reader.read(s3PartBytes);
      const { etag } = await client.call({ method: "PUT", key, query: { partNumber, uploadId }, body, signal });
      if (etag === undefined) throw notS3("an ETag");
      parts.push(`<Part>${element("PartNumber", partNumber)}${element("ETag", etag)}</Part>`);
    }
    const body = Buffer.from(`<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`);
    await client.call({ method: "POST", key, query: { uploadId }, body, signal });
  } catch (error) {
    await deleteIfThere(client, key, { uploadId }).catch((abortError: unknown) => {
      const text = `${messageOf(error)}; the unfinished upload of ${key} could not be aborted and takes space until it is`;
      throw new AppError("backup.bucket-failed", text, { cause: abortError });
    });
    throw error;
  }
}

async function deleteIfThere(client: S3Client, key: string, query: Readonly<Record<string, string>>): Promise<void> {
  try {
    await client.call({ method: "DELETE", key, query });
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== "backup.not-found") throw error;
  }
}

function notS3(missing: string): AppError {
  return new AppError("backup.bucket-failed", `the response lacks ${missing}; check that --s3-endpoint is an S3 API`);
}
