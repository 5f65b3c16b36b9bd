// What a supervisor's control socket serves of its tracker, for `keelson status`, `keelson notify test` and the API servers.
import type { ProblemTracker } from "./tracker.ts";

/** By method and path. `tracker` gives none on a machine that is no control plane, or does not run yet. */
export function trackerRoutes(tracker: () => ProblemTracker | undefined): Readonly<Record<string, () => unknown>> {
  return {
    "GET /problems": () => tracker()?.list(),
    "GET /incidents": () => tracker()?.incidents(),
    "POST /test-notifications": () => tracker()?.test(),
  };
}
