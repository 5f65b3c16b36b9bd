// The answer of `keelson why --from`. It reads files and opens no connection.
import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { AppError, documentText, lossyDocumentText, messageOf } from "@keelson/base";
import { isMissingLog, logBytesMax, type LogRequest } from "@keelson/findings";
import { type Dump, examineDump } from "@keelson/why";
import { documentsIn, DumpObjects, dumpObjectsMax, logAt, logKey, splitLogs, stampedLines } from "@keelson/why/dump";
import type { LogOptions, Question, Report } from "@keelson/why/examine";
import { type DumpFile, type DumpFiles, openDump, tooLarge } from "./files.ts";
import * as limits from "./limits.ts";

/** Examines the dump at a path. Throws AppError `cli.dump`, or `history.bad-request` for a question that it cannot answer. */
export async function askDump(
  path: string,
  question: Question,
  { bytesMax = limits.dumpBytesMax, ...logOptions }: LogOptions & { readonly bytesMax?: number },
): Promise<Report> {
  try {
    await using files = await openDump(path, bytesMax);
    return await examineDump(await readDump(files, bytesMax), question, logOptions);
  } catch (error) {
    if (error instanceof AppError && error.code === "history.bad-request") throw error;
    // No API server has validated a dump, so the rules may fail on it too.
    throw new AppError("cli.dump", `cannot examine ${path}: ${messageOf(error)}`, { cause: error });
  }
}

/** What the files have given so far. A log is a file that is read on demand, or the end of a text. */
type Contents = { readonly objects: DumpObjects; readonly logs: Map<string, DumpFile | Buffer> };

const memoryBytes = process.constrainedMemory() || Infinity;

/** A limit of the whole dump was reached, so that no further file is read. */
class DumpTooLarge extends Error {}

async function readDump({ files, isSingle }: DumpFiles, bytesMax: number): Promise<Dump> {
  const contents: Contents = { objects: new DumpObjects(), logs: new Map() };
  const documents: DumpFile[] = [];
  for (const file of files) {
    const source = logAt(file.path);
    if (source !== undefined) contents.logs.set(logKey(source), file);
    if (isSingle || (source === undefined && (await mayHaveObjects(file)))) documents.push(file);
  }
  if (documents.reduce((sum, { size }) => sum + size, 0) > bytesMax) throw tooLarge(bytesMax);
  const failures: string[] = [];
  for (const file of documents)
    await addFile(contents, file).catch((error: unknown) => {
      if (error instanceof DumpTooLarge) throw error;
      failures.push(`${file.path} could not be read: ${messageOf(error)}`);
    });
  const { manifests, ...found } = contents.objects.contents();
  if (found.objects.length + manifests.length === 0)
    throw new AppError("cli.dump", failures[0] ?? "it has no Kubernetes objects in JSON or YAML");
  const more = manifests.length > 1 ? ` and ${manifests.length - 1} more` : "";
  if (manifests.length > 0) failures.push(`a manifest without a status in ${manifests[0]}${more} could not be judged`);
  const time = contents.objects.clock.read(Date.now());
  const readLog = async (request: LogRequest): Promise<readonly string[] | undefined> => {
    const log = contents.logs.get(logKey(request));
    const text = (log === undefined || Buffer.isBuffer(log) ? log : await endOf(log))?.toString();
    const lines = text === undefined ? undefined : stampedLines(text, time.atMs).slice(-request.tailLines);
    return lines === undefined || isMissingLog(lines) ? undefined : lines;
  };
  return { ...found, ...time, failures, readLog };
}

/** How kubectl's output begins, in YAML or JSON. */
const objectsStart =
  /^(?:(?:#.*|---|Warning: .*)?\r?\n)*(?:(?:apiVersion|kind|items):\s|[[\s]*\{\s*"(?:apiVersion|kind|items|metadata|selfLink)")/;

/** A file whose name does not tell is judged by its beginning. macOS adds a file `._NAME` for each file with attributes. */
async function mayHaveObjects({ path, size, read }: DumpFile): Promise<boolean> {
  if (/(?:^|\/)(?:\._[^/]*$|\.git\/)/.test(path)) return false;
  if (/\.(?:json|ya?ml)$|(?:^|\/)logs\.txt$/i.test(path)) return true;
  // A file that cannot be read is tried again, and then reported.
  const start = await read(0, Math.min(size, limits.sniffedBytes)).catch(() => undefined);
  return start === undefined || objectsStart.test(lossyDocumentText(start));
}

/** A log that cannot be read is reported like one that the dump lacks. */
function endOf({ size, read }: DumpFile): Promise<Buffer | undefined> {
  const length = Math.min(size, logBytesMax);
  return read(size - length, length).catch(() => undefined);
}

async function addFile({ objects, logs }: Contents, { path, size, read }: DumpFile): Promise<void> {
  const bytesMax = Math.min(limits.fileBytesMax, memoryBytes * limits.fileShareOfMemoryMax);
  if (size > bytesMax) throw new AppError("cli.dump", `it has more than ${Math.floor(bytesMax / 2 ** 20)} MiB`);
  const { logs: marked, rest } = splitLogs(normalized(await read(0, size)).toString("latin1"));
  for (const { text, ...source } of marked)
    logs.set(logKey({ ...source, isPrevious: false }), Buffer.from(text.slice(-logBytesMax), "latin1"));
  // The logs between the documents may have any bytes.
  if (rest.some((text) => text.includes("\0")))
    throw new AppError("cli.dump", "it is neither UTF-8 nor UTF-16 with a byte order mark");
  const checked = <Part>(part: Part): Part => withRoom(objects, part);
  let isValid = true;
  for (const { value, items } of rest.values().flatMap(documentsIn).map(checked))
    if (!objects.add({ value, ...(items && { items: Iterator.from(items).map(checked) }) }, path)) isValid = false;
  // A parser's message would quote the text, which may be a Secret's.
  if (!isValid) throw new AppError("cli.dump", "a document in it is too long, or is neither JSON nor YAML");
}

/** The text in UTF-8, with LF and without a byte order mark. A file may have 256 MiB, so UTF-8 is changed in place. */
function normalized(given: Buffer): Buffer {
  const isUtf16 = given[0] === 0xff || given[0] === 0xfe;
  const hasMark = given.subarray(0, 3).equals(Buffer.from("\uFEFF"));
  const bytes = isUtf16 ? Buffer.from(documentText(given) ?? "\0") : given.subarray(hasMark ? 3 : 0);
  if (!bytes.includes("\r\n")) return bytes;
  let length = 0;
  for (let at = 0; at < bytes.length; at++)
    if (bytes[at] !== 0x0d || bytes[at + 1] !== 0x0a) bytes[length++] = bytes[at] ?? 0;
  return bytes.subarray(0, length);
}

/** Returns the part of a file that is read next, if there is room. V8 would end the process once its heap is full. */
function withRoom<Part>(objects: DumpObjects, part: Part): Part {
  if (objects.isFull) throw new DumpTooLarge(`it has more than ${dumpObjectsMax} objects`);
  // The heap's limit includes the young generation, which holds no lasting object.
  const bytesMax = getHeapStatistics().heap_size_limit - Math.min(limits.youngBytesMax, memoryBytes / 16);
  const old = getHeapSpaceStatistics().filter((space) => !space.space_name.startsWith("new_"));
  if (old.reduce((sum, space) => sum + space.space_used_size, 0) <= bytesMax * limits.heapShareMax) return part;
  throw new DumpTooLarge("its objects need more memory than this process has; name one of its folders instead");
}
