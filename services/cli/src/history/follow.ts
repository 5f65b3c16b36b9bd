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

/** The cluster was restored from a backup, and its history continues after `revision`. */
export type Restored = { readonly type: "reset"; readonly revision: number };

/** Ends only with an error. */
export async function* followChanges(
  connection: Connection,
  parameters: Query,
  after: number,
): AsyncGenerator<Change | Restored, never> {
  let since = after;
  let lineage = "";
  for (let failures = 0; ; await sleep(retryMs)) {
    try {
      const response = await connection.api.stream(
        historyPath("changes", { ...parameters, since, lineage, watch: true }),
      );
      failures = 0;
      // Changes wait for their bookmark, because a watch cannot resume between two changes of one revision.
      const pending: Change[] = [];
      for await (const line of linesOf(response.body)) {
        const event = objectIn(line);
        const type = textAt(event, "type");
        if (type === "ADDED") {
          pending.push(event["object"] as unknown as Change);
          continue;
        }
        yield* pending.splice(0);
        connection.warn(textAt(event, "object", "warning"));
        since = Number(textAt(event, "object", "revision"));
        lineage = textAt(event, "object", "lineage");
        if (type === "RESET") yield { type: "reset", revision: since };
      }
    } catch (error) {
      if (!(error instanceof AppError) || !error.retryable || ++failures >= attemptsMax) throw error;
    }
  }
}
