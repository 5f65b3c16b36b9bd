// Reads small text files: certificates, kubeconfigs, configuration, and those of /proc.
import { readFileSync } from "node:fs";
import { AppError, lossyDocumentText, messageOf } from "@keelson/base";

/** Reads the whole file as UTF-8 or UTF-16; throws AppError `file.unreadable`. */
export function readTextFile(path: string): string {
  try {
    return lossyDocumentText(readFileSync(path));
  } catch (error) {
    throw new AppError("file.unreadable", `cannot read ${path}: ${messageOf(error)}`, { cause: error });
  }
}

/** The text of a file of ours or of the kernel. Undefined if it cannot be read, as when its process has exited. */
export function tryReadText(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return undefined;
  }
}
