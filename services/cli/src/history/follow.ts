// Follows the changes of a cluster, and resumes where it stopped when the connection ends.
import { setTimeout as sleep } from "node:timers/promises";
import { textAt } from "@keelson/api";
import { AppError, text } from "@keelson/base";
import type { Change } from "@keelson/history";
import { bodyOf, type Connection, historyPath, objectIn, type Parameters, rejection } from "./connection.ts";
import { linesOf } from "./lines.ts";

/** It gives up after five minutes without a connection. */
const attemptsMax = 300;
const retryMs = 1_000;

/** Ends only with an error. */
export async function* followChanges(
  connection: Connection,
  parameters: Parameters,
  after: number,
): AsyncGenerator<Change, never> {
  let since = after;
  for (let failures = 0; ; await sleep(retryMs)) {
    try {
      const response = await connection.request({
        method: "GET",
        target: historyPath("changes", { ...parameters, since, watch: true }),
      });
      if (response.status !== 200) {
        const error = rejection(response.status, objectIn(text(await bodyOf(response))) ?? {});
        throw response.status < 500 && response.status !== 429
          ? error
          : new AppError(error.code, error.message, { retryable: true });
      }
      failures = 0;
      for await (const line of linesOf(response.body)) {
        const event = objectIn(line);
        if (textAt(event, "type") === "ADDED") yield event?.["object"] as unknown as Change;
        since = Math.max(since, Number(textAt(event, "object", "revision")));
      }
    } catch (error) {
      if (!(error instanceof AppError) || !error.retryable || ++failures >= attemptsMax) throw error;
    }
  }
}
