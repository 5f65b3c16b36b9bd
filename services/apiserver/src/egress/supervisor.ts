// Asks this host's supervisor for the cluster's problems and incidents, which it has without a quorum too, and sets the problems'
// metrics.
import { AppError } from "@keelson/base";
import { type IncidentLog, type ProblemList, problemMetrics } from "@keelson/findings/problems";
import type { ApiserverWorld } from "../world.ts";

type World = Pick<ApiserverWorld, "askSupervisor">;

/** Undefined if no supervisor tracks this cluster's problems. */
export async function readProblems({ askSupervisor }: World): Promise<ProblemList | undefined> {
  try {
    return (await askSupervisor?.("/problems")) as ProblemList | undefined;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { problems: [], suspected: [], unknown: ["the supervisor of this API server does not list the problems"] };
  }
}

/** Undefined as for `readProblems`. Throws AppError `history.no-incidents` if the supervisor does not answer. */
export async function readIncidents({ askSupervisor }: World): Promise<IncidentLog | undefined> {
  try {
    return (await askSupervisor?.("/incidents")) as IncidentLog | undefined;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    throw new AppError("history.no-incidents", "the supervisor of this API server does not list the incidents");
  }
}

/** Call before the metrics are exposed. */
export async function updateProblemMetrics(world: World & Pick<ApiserverWorld, "telemetry">): Promise<void> {
  const list = await readProblems(world);
  if (list === undefined) return;
  const { problem, known } = problemMetrics;
  const { metrics } = world.telemetry;
  const each = metrics.gauge(problem.name, problem.help);
  each.clear?.();
  for (const { check, object, severity } of list.problems) each.set(1, { check, object, severity });
  metrics.gauge(known.name, known.help).set(Number(list.unknown.length === 0));
}
