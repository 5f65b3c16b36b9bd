// Checks whether a cluster is running on a data directory, and fetches its report.
import { AppError } from "@keelson/base";
import { askControl, type ClusterReport, layoutOf, type ProcessState } from "@keelson/supervisor";

export async function isRunning(dataDir: string): Promise<boolean> {
  return (await currentReport(layoutOf(dataDir).controlSocket)) !== undefined;
}

/** Undefined when there is none. */
function currentReport(socket: string): Promise<ClusterReport | undefined> {
  return ask<ClusterReport>(socket, "/cluster", ["control.not-running"]);
}

/**
 * The supervisor's own view, without querying the processes, which are busy while they start. Also undefined when the
 * supervisor does not respond in time.
 */
export function currentStates(socket: string): Promise<readonly ProcessState[] | undefined> {
  return ask<readonly ProcessState[]>(socket, "/processes", ["control.not-running", "control.silent"]);
}

async function ask<Answer>(socket: string, url: string, expected: readonly string[]): Promise<Answer | undefined> {
  try {
    return (await askControl(socket, "GET", url)) as Answer;
  } catch (error) {
    if (error instanceof AppError && expected.includes(error.code)) return undefined;
    throw error;
  }
}
