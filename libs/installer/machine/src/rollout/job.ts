// A job carries out one request. The agent starts it as a process of its own, since the job restarts the agent, and learns its
// result from a file.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { dirname, join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError, must } from "@keelson/base";
import type { Job, ChangeRequest } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { identityOf, isRunning, type ProcessIdentity } from "../releases/process-identity.ts";
import { commandOfRelease, currentRelease, readState, releasesFolder } from "../releases/selection.ts";

type StartedJob = { readonly attempt: string; readonly order: ChangeRequest; readonly process?: ProcessIdentity };

const jobFile = (files: MachineFiles): string => join(releasesFolder(files), "job.json");
const resultFile = (files: MachineFiles): string => join(releasesFolder(files), "result.json");

export function latestJob(files: MachineFiles): Job | undefined {
  const started = readState<StartedJob>(jobFile(files));
  if (started === undefined) return undefined;
  const { attempt, process } = started;
  // In this order: a job writes its result and then exits.
  if (process !== undefined && isRunning(process)) return { attempt, state: "running" };
  const result = readState<Job>(resultFile(files));
  return result?.attempt === attempt ? result : { attempt, state: "interrupted" };
}

/** Throws AppError `machine.not-now`. */
export function requireNoJob(files: MachineFiles): void {
  if (latestJob(files)?.state === "running")
    throw new AppError("machine.not-now", "a rollout is restarting this machine: try again when it has finished");
}

/** Its output goes to apply.log beside the other logs. */
export async function startJob(files: MachineFiles, request: ChangeRequest, attempt: string): Promise<void> {
  requireNoJob(files);
  const save = (job: StartedJob): void => writeWhole(jobFile(files), `${JSON.stringify(job)}\n`);
  save({ attempt, order: request });
  const logs = dirname(files.layout.supervisorLog);
  mkdirSync(logs, { recursive: true, mode: 0o700 });
  const log = openSync(join(logs, "apply.log"), "a", 0o600);
  const [program = "", ...before] = commandOfRelease(files, currentRelease(files));
  const words = [...before, "machine", "apply", "--root", files.root];
  const child = spawn(program, words, { detached: true, stdio: ["ignore", log, log] });
  closeSync(log);
  child.unref();
  if (child.pid !== undefined) save({ attempt, order: request, process: identityOf(child.pid) });
  await once(child, "spawn");
}

/** In the job's own process. Throws AppError `rollout.none` unless the agent has just started this process. */
export async function runJob(
  files: MachineFiles,
  work: (request: ChangeRequest) => Promise<Omit<Job, "attempt">>,
): Promise<Job> {
  const started = readState<StartedJob>(jobFile(files));
  const isOwn = started !== undefined && (started.process?.pid ?? process.pid) === process.pid;
  if (!isOwn) throw new AppError("rollout.none", "only the agent runs this command, on an order of a rollout");
  const { attempt, order: request } = must(started, "it is this process's job");
  const result = { attempt, ...(await work(request)) };
  writeWhole(resultFile(files), `${JSON.stringify(result)}\n`);
  return result;
}
