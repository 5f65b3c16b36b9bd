// Where this copy of Keelson is.
import { join } from "node:path";
import { sourceEnding } from "@keelson/supervisor";

const sources = join(import.meta.dirname, "../../../..");

/** The checkout, or the installed package, whose programs are in `dist`. */
export const packageRoot = sourceEnding === ".ts" ? sources : join(sources, "..");
