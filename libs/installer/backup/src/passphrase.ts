// The passphrase of a backup. The same words give the same key, whichever editor or keyboard wrote them.
import { readFileSync } from "node:fs";
import { AppError, documentText } from "@keelson/base";
import { fileError } from "./errors.ts";
import { passphraseBytesMax } from "./limits.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

/** The file wins over the environment; undefined when there is neither. Throws AppError `backup.bad-passphrase`. */
export function readPassphrase(file: string | undefined, env: Environment): string | undefined {
  if (file === undefined) {
    const text = env["KEELSON_BACKUP_PASSPHRASE"];
    return text === undefined ? undefined : normalise(text, "KEELSON_BACKUP_PASSPHRASE");
  }
  try {
    const text = documentText(readFileSync(file));
    if (text === undefined) throw unusable(file, "is not text; save it as UTF-8");
    return normalise(text, file);
  } catch (error) {
    throw fileError(`read the passphrase file ${file}`, error);
  }
}

function normalise(text: string, source: string): string {
  if (Buffer.byteLength(text) > passphraseBytesMax)
    throw unusable(source, `is longer than ${passphraseBytesMax} bytes; check that it is the right one`);
  if (text.includes("\0")) throw unusable(source, "has NUL characters; save it as UTF-8");
  const passphrase = text
    .replace(/^\uFEFF/, "")
    .replaceAll("\r\n", "\n")
    .replace(/[\r\n]+$/, "")
    .normalize("NFC");
  if (passphrase.trim() === "") throw unusable(source, "is empty; make one with: openssl rand -base64 32");
  return passphrase;
}

function unusable(source: string, problem: string): AppError {
  return new AppError("backup.bad-passphrase", `the passphrase in ${source} ${problem}`);
}
