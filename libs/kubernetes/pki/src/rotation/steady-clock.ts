// The time that scheduled CA rotation goes by. Its steps cannot be undone, so it does not follow a jump of the wall clock:
// it advances with the machine's uptime, catches up slowly after downtime, and is never ahead of the wall clock.
import { uptime } from "node:os";
import { writeWhole } from "@keelson/adapters/whole-file";
import { jsonFields } from "@keelson/base";
import { textOf } from "../certificates.ts";
import { dayMs } from "../x509.ts";

export type SteadyTime = { readonly steadyMs: number; readonly uptimeMs: number };

export type ClockReading = { readonly wallMs: number; readonly uptimeMs: number };

/** A month of downtime is made up for in a day. */
const catchUpRate = 30;
/** Less than the overlap of a rotation, so a wrong clock that is followed cannot make a new CA sign before it is valid. */
const catchUpMsMax = 365 * dayMs;
/** The file is rewritten when it is this stale. */
const saveEveryMs = 60 * 60 * 1_000;

/** Pure. The result is never before `last`. */
export function advanceSteadyTime(last: SteadyTime, { wallMs, uptimeMs }: ClockReading): SteadyTime {
  // Uptime restarts at a reboot, so this may undercount the elapsed time, but never overcounts it.
  const elapsedMs = uptimeMs >= last.uptimeMs ? uptimeMs - last.uptimeMs : uptimeMs;
  const isPlausible = wallMs - last.steadyMs - elapsedMs <= catchUpMsMax;
  const limitMs = last.steadyMs + elapsedMs * (isPlausible ? catchUpRate : 1);
  return { steadyMs: Math.max(last.steadyMs, Math.min(wallMs, limitMs)), uptimeMs };
}

/** Advances the time in `file` and returns it. `firstMs` is a time that is known to have passed, for when there is no file. */
export function steadyNow(file: string, wallMs: number, firstMs: number): number {
  const uptimeMs = Math.round(uptime() * 1_000);
  const last = parse(textOf(file));
  const now = last === undefined ? { steadyMs: firstMs, uptimeMs } : advanceSteadyTime(last, { wallMs, uptimeMs });
  if (last === undefined || now.steadyMs - last.steadyMs >= saveEveryMs) writeWhole(file, `${JSON.stringify(now)}\n`);
  return Math.min(wallMs, now.steadyMs);
}

function parse(text: string | undefined): SteadyTime | undefined {
  const time = jsonFields(text) as SteadyTime;
  return Number.isFinite(time.steadyMs + time.uptimeMs) ? time : undefined;
}
