// What this machine does with the requests of a rollout. The decisions are in `@keelson/lifecycle`.
import { existsSync } from "node:fs";
import { productVersion } from "@keelson/base";
import { architectureHere } from "@keelson/images";
import {
  carryOut,
  fulfils,
  type Job,
  type MachineState,
  type ChangeRequest,
  type ChangeFacts,
} from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import type { FileDigest } from "../flag-files/find-files.ts";
import { rebootedFor, requireRebootable } from "../host/reboot.ts";
import { lifecyclePorts } from "../lifecycle/lifecycle-ports.ts";
import { readRollbackPoint } from "../releases/rollback-point.ts";
import { currentRelease, ownRelease, releaseFolder } from "../releases/selection.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import type { AgentContext } from "../task.ts";
import { withFlags } from "./flags-for-machine.ts";
import { latestJob, runJob } from "./job.ts";
import { discardReceivedFiles, fileStepsOf, hasStaleFiles, receivedFiles } from "./request-files.ts";
import { checkRelease } from "./unpack-package.ts";

type Agent = Pick<AgentContext, "files" | "supervisor"> & { readonly loadedFiles?: readonly FileDigest[] };

/** What a machine has to be sent before it can take part. */
type Needs = {
  /** The digest of a package. */
  readonly needs?: string;
  /** The paths of files. */
  readonly needsFiles?: readonly string[];
};

export function inspect({ files, supervisor, loadedFiles = [] }: Agent, request: ChangeRequest): MachineState {
  // Read first: what a job has changed is complete once it has ended.
  const job = latestJob(files);
  const facts = { ...changeFacts(files), hasStaleFiles: hasStaleFiles(files, request, loadedFiles) };
  return {
    version: productVersion,
    architecture: facts.architecture,
    isDone: fulfils(request, facts, ownRelease(files)),
    failing: supervisor.states().flatMap(({ name, ready, stopped }) => (ready || stopped ? [] : name)),
    ...(job !== undefined && { job }),
  };
}

/** Checks all that can be checked without a restart. */
export async function prepare(files: MachineFiles, request: ChangeRequest): Promise<Needs> {
  const { change } = request;
  const { settings, architecture } = changeFacts(files);
  if (change.kind === "reboot") {
    if (change.command === undefined) requireRebootable(files);
    return {};
  }
  if (change.kind === "reconfigure") {
    const { contents, missing } = receivedFiles(files, request);
    if (missing.length > 0) return { needsFiles: missing };
    const ports = lifecyclePorts(files, {
      say: () => undefined,
      ignored: change.ignoredPreflightErrors,
      incomingFiles: () => Promise.resolve(contents),
    });
    await ports.preflight(withFlags(settings, change.flags), true);
    return { needsFiles: [] };
  }
  const digest = change.digests[architecture] ?? "";
  if (!existsSync(releaseFolder(files, digest))) return { needs: digest };
  await checkRelease(files, { version: change.version, digest });
  return {};
}

/** `keelson machine apply`. */
export function applyChangeRequest(files: MachineFiles, say: (text: string) => void): Promise<Job> {
  return runJob(files, async (request) => {
    const ports = lifecyclePorts(files, { say, ...fileStepsOf(files, request, say) });
    const result = await carryOut(ports, request, changeFacts(files));
    // They may hold keys. A coordinator that goes on later sends them again.
    discardReceivedFiles(files);
    return result;
  });
}

function changeFacts(files: MachineFiles): ChangeFacts {
  return {
    settings: loadSettings(files.settings),
    release: currentRelease(files),
    architecture: architectureHere(),
    rollbackPoint: readRollbackPoint(files),
    rebootedFor: rebootedFor(files),
    withFlags,
  };
}
