// Simulates an action with the user's credentials, as `keelson plan` does. A child process does the work, so the server
// only passes bytes on.
import { setTimeout as sleep } from "node:timers/promises";
import { type Change, planInChildProcess } from "@keelson/plan/child-process";
import type { Report } from "@keelson/plan/report";
import type { User } from "../cluster/user.ts";
import { simulationLimits, simulationsMax } from "../limits.ts";

const simulating = new Set<User>();
/** No process is started for a number that is still being typed. */
const startDelayMs = 500;
const turnPollMs = 100;

/** The child process ends when `signal` aborts. */
export async function simulate(user: User, change: Change, signal: AbortSignal): Promise<Report> {
  await sleep(startDelayMs, undefined, { signal });
  while (simulating.size >= simulationsMax || simulating.has(user)) await sleep(turnPollMs, undefined, { signal });
  simulating.add(user);
  try {
    return await planInChildProcess(change, {
      ...simulationLimits,
      signal,
      send: (request) => user.api.request(request),
    });
  } finally {
    simulating.delete(user);
  }
}
