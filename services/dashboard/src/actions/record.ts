// Finds an action's writes in the history, so that the user can undo them. The action itself needs no history.
import { setTimeout as sleep } from "node:timers/promises";
import type { Change } from "@keelson/history";
import { hasHistory } from "../cluster/history.ts";
import type { User } from "../cluster/user.ts";
import { probeTimeoutMs } from "../limits.ts";
import { resolveWhen } from "../views/clock.ts";
import type { Run } from "./run.ts";

/** The revision of the first write. `missed`: the recording lacks a write. Undefined if there is nothing to say. */
export type RunRecord = number | "missed" | undefined;

/** Call it before the first write, and the function that it returns after the last. Neither fails or waits long. */
export async function watchRecord(user: User, run: Run): Promise<() => Promise<RunRecord>> {
  const { api } = user;
  const missedBefore = api.router?.unrecordedWrites ?? 0;
  const latest = async (): Promise<number> => (await resolveWhen(api, "now")).revision;
  const since = (await hasHistory(user)) ? await ifSoon(latest()) : undefined;
  const firstWrite = async (): Promise<number | undefined> => {
    const query = { since, until: await latest(), by: await user.name(), reverse: true, all: true };
    for await (const { command, revision } of api.history.items<Change>("changes", query))
      if (command === run.command) return revision;
    return undefined;
  };
  return async () => {
    if (run.accepted === 0) return undefined;
    if ((api.router?.unrecordedWrites ?? 0) > missedBefore) return "missed";
    return since === undefined ? undefined : ifSoon(firstWrite());
  };
}

function ifSoon<T>(answer: Promise<T>): Promise<T | undefined> {
  return Promise.race([answer.catch(() => undefined), sleep(probeTimeoutMs, undefined, { ref: false })]);
}
