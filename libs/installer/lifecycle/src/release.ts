// Which release a machine runs: the installed one, or one that `keelson upgrade --all` has unpacked beside it.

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

/** Of versions such as 0.5.0 and 0.5.0-rc.1. Two pre-releases of one version count as equal. */
export function isEarlierVersion(version: string, other: string): boolean {
  const [own, theirs] = [rankOf(version), rankOf(other)];
  const differing = own.findIndex((number, i) => number !== theirs[i]);
  return (own[differing] ?? 0) < (theirs[differing] ?? 0);
}

function rankOf(version: string): readonly number[] {
  const [, major = "0", minor = "0", patch = "0", preRelease] = /^(\d+)\.(\d+)\.(\d+)([-~])?/.exec(version) ?? [];
  return [Number(major), Number(minor), Number(patch), preRelease === undefined ? 1 : 0];
}
