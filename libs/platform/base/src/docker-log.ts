// Docker's json-file log format, which a node has under cri-dockerd: `{"log":"text\n","stream":"stdout","time":"…"}` per
// line. A record whose text has no final newline is part of a longer line.
import { emptyBytes, text, utf8 } from "./bytes.ts";
import { jsonFields } from "./try-parse.ts";

const openingBrace = 123;

/** Takes the first bytes of a record. A CRI record begins with a digit. */
export function isDockerLogRecord(record: Uint8Array): boolean {
  return record[0] === openingBrace;
}

/** A Docker record in CRI's format, `TIME STREAM F|P TEXT`; empty if it is malformed. Other records are returned as they are. */
export function toCriLogRecord(record: Uint8Array): Uint8Array {
  if (!isDockerLogRecord(record)) return record;
  const { log = "", stream, time } = jsonFields(text(record));
  if (typeof log !== "string" || typeof time !== "string" || (stream !== "stdout" && stream !== "stderr"))
    return emptyBytes;
  return utf8(log.endsWith("\n") ? `${time} ${stream} F ${log.slice(0, -1)}` : `${time} ${stream} P ${log}`);
}
