// The credential of `--monitoring-password-file`, for requests to the metrics database and to this host's components.
import type { HttpHeaders } from "@keelson/ports";
import { monitoringAuthorization } from "@keelson/process";
import type { ApiserverWorld } from "../world.ts";

export type MonitoringAccess = { readonly passwordFile?: string | undefined };

/** Throws AppError if the password cannot be read. */
export function monitoringHeaders(
  { files }: Pick<ApiserverWorld, "files">,
  { passwordFile }: MonitoringAccess,
): HttpHeaders {
  if (passwordFile === undefined || files === undefined) return {};
  return { authorization: monitoringAuthorization(files.readFile(passwordFile)) };
}
