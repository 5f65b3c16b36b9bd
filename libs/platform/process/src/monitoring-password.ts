// The HTTP basic credential with which a host's processes read each other's metrics, and the metrics database.
import { encodeBase64, utf8 } from "@keelson/base";

export const monitoringUser = "keelson";

/** The Authorization header for the text of a password file, which may have a BOM or end with a newline. */
export function monitoringAuthorization(passwordText: string): string {
  return `Basic ${encodeBase64(utf8(`${monitoringUser}:${passwordText.trim()}`))}`;
}
