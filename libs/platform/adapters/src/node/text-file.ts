// Reads small text files that users provide: certificates, kubeconfigs, configuration.
import { readFileSync } from "node:fs";
import { AppError, documentText, messageOf, text } from "@keelson/base";

/** Reads the whole file, detecting its encoding; throws AppError `file.unreadable`. */
export function readTextFile(path: string): string {
  try {
    const bytes = readFileSync(path);
    return documentText(bytes) ?? text(bytes);
  } catch (error) {
    throw new AppError("file.unreadable", `cannot read ${path}: ${messageOf(error)}`, { cause: error });
  }
}
