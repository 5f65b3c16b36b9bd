// The answer of `keelson why --from`. It reads files and opens no connection.
import { AppError, documentText, messageOf } from "@keelson/base";
import type { LogRequest } from "@keelson/findings";
import { logBytesMax } from "@keelson/findings/internal";
import type { LogOptions, Question, Report } from "@keelson/history/examine";
import { type Dump, examineDump } from "@keelson/history/internal";
import { documentsIn, splitLogs } from "./documents.ts";
import { type DumpFile, type DumpFiles, openDump, tooLarge } from "./files.ts";
import { dumpBytesMax, dumpObjectsMax, fileBytesMax } from "./limits.ts";
import { logAt, logKey, stampedLines } from "./logs.ts";
import { DumpObjects } from "./objects.ts";

/** Examines the dump at a path. Throws AppError `cli.dump`, or `history.bad-request` for a question that it cannot answer. */
export async function askDump(
  path: string,
  question: Question,
  { bytesMax = dumpBytesMax, ...logOptions }: LogOptions & { readonly bytesMax?: number },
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

/** macOS adds a file `._NAME` to an archive for each file with attributes. */
const documentFile = /(?:^|\/)(?!\._)(?:[^/]+\.(?:json|ya?ml)|logs\.txt)$/i;

async function readDump({ files, isSingle }: DumpFiles, bytesMax: number): Promise<Dump> {
  const contents: Contents = { objects: new DumpObjects(), logs: new Map() };
  for (const file of files) {
    const source = logAt(file.path);
    if (source !== undefined) contents.logs.set(logKey(source), file);
  }
  const documents = files.filter(({ path }) => isSingle || documentFile.test(path));
  if (documents.reduce((sum, { size }) => sum + size, 0) > bytesMax) throw tooLarge(bytesMax);
  const failures: string[] = [];
  for (const file of documents) {
    await addFile(contents, file).catch((error: unknown) => {
      failures.push(`${file.path} could not be read: ${messageOf(error)}`);
    });
    if (contents.objects.isFull) throw new AppError("cli.dump", `it has more than ${dumpObjectsMax} objects`);
  }
  const found = contents.objects.contents();
  if (found.objects.length === 0)
    throw new AppError("cli.dump", failures[0] ?? "it has no Kubernetes objects in JSON or YAML");
  const time = contents.objects.clock.read(Date.now());
  const readLog = async (request: LogRequest): Promise<readonly string[] | undefined> => {
    const log = contents.logs.get(logKey(request));
    const text = (log === undefined || Buffer.isBuffer(log) ? log : await endOf(log))?.toString();
    // kubectl writes this in place of a log that it did not get.
    if (text === undefined || /^\s*Request log error: /.test(text)) return undefined;
    return stampedLines(text, time.atMs).slice(-request.tailLines);
  };
  return { ...found, ...time, failures, readLog };
}

/** A log that cannot be read is reported like one that the dump lacks. */
function endOf({ size, read }: DumpFile): Promise<Buffer | undefined> {
  const length = Math.min(size, logBytesMax);
  return read(size - length, length).catch(() => undefined);
}

async function addFile({ objects, logs }: Contents, { path, size, read }: DumpFile): Promise<void> {
  if (size > fileBytesMax) throw new AppError("cli.dump", `it has more than ${fileBytesMax / 2 ** 20} MiB`);
  const bytes = await read(0, size);
  // The logs between the documents may have any bytes.
  const { logs: marked, rest } = splitLogs((documentText(bytes) ?? bytes.toString()).replaceAll("\r\n", "\n"));
  for (const { text, ...source } of marked)
    logs.set(logKey({ ...source, isPrevious: false }), Buffer.from(text.slice(-logBytesMax)));
  if (rest.includes("\0")) throw new AppError("cli.dump", "it is neither UTF-8 nor UTF-16 with a byte order mark");
  let isValid = true;
  for (const document of documentsIn(rest)) {
    if (document === undefined) isValid = false;
    else objects.add(document, path);
  }
  // A parser's message would quote the text, which may be a Secret's.
  if (!isValid) throw new AppError("cli.dump", "a document in it is too long, or is neither JSON nor YAML");
}
