// Reads small text files that users provide: certificates, kubeconfigs, configuration.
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
