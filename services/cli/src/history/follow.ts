// Follows the changes of a cluster, and resumes where it stopped when the connection ends.
import { setTimeout as sleep } from "node:timers/promises";
import { textAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import { linesOf, type Query } from "@keelson/control";
import type { Change } from "@keelson/history";
import { historyPath } from "@keelson/history/client";
import type { Connection } from "./connection.ts";
import { objectIn } from "./json-line.ts";

/** It gives up after five minutes without a connection. */
const attemptsMax = 300;
const retryMs = 1_000;

/** Ends only with an error. */
export async function* followChanges(
  connection: Connection,
  parameters: Query,
  after: number,
): AsyncGenerator<Change, never> {
  let since = after;
  for (let failures = 0; ; await sleep(retryMs)) {
    try {
      const response = await connection.api.stream(historyPath("changes", { ...parameters, since, watch: true }));
      failures = 0;
      for await (const line of linesOf(response.body)) {
        const event = objectIn(line);
        if (textAt(event, "type") === "ADDED") yield event["object"] as unknown as Change;
        since = Math.max(since, Number(textAt(event, "object", "revision")));
      }
    } catch (error) {
      if (!(error instanceof AppError) || !error.retryable || ++failures >= attemptsMax) throw error;
    }
  }
}
