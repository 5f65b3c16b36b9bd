// Which release a machine runs: the installed one, or one that `keelson upgrade --all` has unpacked beside it.
import coerce from "semver/functions/coerce.js";
import lt from "semver/functions/lt.js";

export type Release = {
  readonly version: string;
  /** The SHA-256 of its package; absent for the installed release. */
  readonly digest?: string;
};

export type Selection<Process> = {
  readonly current: Release;
  /** A release that has not proved itself yet, and the process that watches it. */
  readonly candidate?: { readonly release: Release; readonly watcher: Process } | undefined;
};

/** A candidate counts only while its watcher runs, so after a power cut a machine starts the release that is known to work. */
export function releaseToStart<Process>(
  { current, candidate }: Selection<Process>,
  isRunning: (process: Process) => boolean,
): Release {
  return candidate !== undefined && isRunning(candidate.watcher) ? candidate.release : current;
}

/** Compares versions such as 0.9.0 and 0.9.0-rc.1. A text without a version is earlier than every release. */
export function isEarlierVersion(version: string, other: string): boolean {
  const parse = (text: string) => coerce(text, { includePrerelease: true }) ?? "0.0.0";
  return lt(parse(version), parse(other));
}
