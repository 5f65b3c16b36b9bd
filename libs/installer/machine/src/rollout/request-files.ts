// A machine's side of the files that `keelson reconfigure --all` distributes. A request lists their digests. The machine
// receives the contents that it lacks before any machine restarts, and its job installs them.
import { existsSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError } from "@keelson/base";
import type { ChangeRequest } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { digestOfFile, digestOnDisk, type FileContents, type FileDigest } from "../flag-files/find-files.ts";
import { installFiles, putBackFiles } from "../flag-files/install-files.ts";
import { entriesOf } from "../host/empty-folders.ts";
import type { MachineInputs } from "../lifecycle/machine-steps.ts";

const receivedFolder = ({ layout }: MachineFiles): string => layout.data("received-files");
const journalsFolder = ({ layout }: MachineFiles): string => layout.data("replaced-files");

/** Returns the rollout's files that are missing here, or have another digest. */
function outdatedFiles({ change }: ChangeRequest): readonly FileDigest[] {
  return (change.kind === "reconfigure" ? (change.files ?? []) : []).filter(({ path, digest, mayDiffer }) => {
    const present = digestOnDisk(path);
    return mayDiffer ? present === "" : present !== digest;
  });
}

/** Keeps contents for the job, each under its digest. */
export function receiveFiles(files: MachineFiles, contents: FileContents): void {
  for (const content of contents.values())
    writeWhole(join(receivedFolder(files), digestOfFile(content)), content.toString("base64"));
}

/** Returns the contents for the outdated files, and the paths of those that have not been received. */
export function receivedFiles(
  files: MachineFiles,
  request: ChangeRequest,
): { readonly contents: FileContents; readonly missing: readonly string[] } {
  const contents = new Map<string, Buffer>();
  const missing: string[] = [];
  for (const { path, digest } of outdatedFiles(request)) {
    const received = join(receivedFolder(files), basename(digest));
    if (existsSync(received)) contents.set(path, Buffer.from(readFileSync(received, "utf8"), "base64"));
    else missing.push(path);
  }
  return { contents, missing };
}

export function discardReceivedFiles(files: MachineFiles): void {
  rmSync(receivedFolder(files), { recursive: true, force: true });
}

/**
 * Tells whether the machine has to restart for the request's files. `loaded` are the files as they were when the agent
 * started: on the machine where a file was edited, the disk has the new content while the processes still use the old.
 */
export function hasStaleFiles(files: MachineFiles, request: ChangeRequest, loaded: readonly FileDigest[]): boolean {
  const { change, direction } = request;
  if (change.kind !== "reconfigure") return false;
  if (direction === "back") return existsSync(journalOf(files, request));
  const isLoaded = ({ path, digest, mayDiffer }: FileDigest): boolean =>
    mayDiffer || loaded.some((file) => file.path === path && file.digest === digest);
  return outdatedFiles(request).length > 0 || !(change.files ?? []).every(isLoaded);
}

/** Returns the two steps of the job's plan that concern files. */
export function fileStepsOf(
  files: MachineFiles,
  request: ChangeRequest,
  say: (text: string) => void,
): Pick<MachineInputs, "installFiles" | "putBackFiles"> {
  const journal = journalOf(files, request);
  const putBack = (): void => putBackFiles(journal);
  if (request.direction === "back") return { installFiles: putBack };
  const install = (): void => {
    const { contents, missing } = receivedFiles(files, request);
    if (missing.length > 0) throw new AppError("machine.not-now", `${missing.join(", ")} changed during the rollout`);
    // Only the latest rollout can be rolled back.
    for (const other of entriesOf(journalsFolder(files))) if (other !== journal) rmSync(other);
    for (const line of installFiles(contents, journal)) say(line);
  };
  return { installFiles: install, putBackFiles: putBack };
}

function journalOf(files: MachineFiles, { id }: ChangeRequest): string {
  return join(journalsFolder(files), `${encodeURIComponent(id)}.json`);
}
