// Simulates the writes of an undo, as `keelson plan` would. An undo is needed on a bad day, so a simulation that fails,
// takes long or runs out of memory only makes the forecast unknown.
import { messageOf } from "@keelson/base";
import type { Report } from "@keelson/plan/report";
import type { UndoStep } from "@keelson/undo";
import { printReport } from "../plan/text.ts";
import type { Connection } from "./connection.ts";
import type { Output } from "./output.ts";

/** The report of the simulation, or the reason why there is none. */
export type Forecast = { readonly report: Report } | { readonly unknown: string };

const limits = { objectsMax: 50_000, heapMbMax: 1_024, timeoutMs: 30_000 } as const;

/** Plans the steps in a child process. It only reads the cluster, and never throws. */
export async function forecastOf(connection: Connection, steps: readonly UndoStep[]): Promise<Forecast> {
  try {
    const { changeOfUndo, planInChildProcess } = await import("@keelson/plan/child-process");
    const report = await planInChildProcess(changeOfUndo(steps), {
      ...limits,
      signal: new AbortController().signal,
      send: (request) => connection.api.request(request),
    });
    return { report };
  } catch (error) {
    return { unknown: messageOf(error) };
  }
}

/** Prints the graded verdict first. The objects are left out, because the steps of the undo have shown them. */
export function printForecast(output: Output, forecast: Forecast): void {
  output.line();
  if ("report" in forecast) printReport(output, { ...forecast.report, objects: [] });
  else
    output.line(
      ["yellow", "Not known: "],
      `what follows from these writes could not be simulated: ${forecast.unknown}`,
    );
  output.line();
}
