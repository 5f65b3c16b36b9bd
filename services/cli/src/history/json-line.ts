// One line of an exported file or of a watch.
import { isJsonObject, type JsonObject, parseExactJson } from "@keelson/api";

/** Empty if the line is damaged or cut off. */
export function objectIn(line: string): JsonObject {
  try {
    // `trim` also removes a byte order mark.
    const parsed = parseExactJson(line.trim());
    return isJsonObject(parsed) ? parsed : {};
  } catch {
    return {}; // the caller finds no fields
  }
}
