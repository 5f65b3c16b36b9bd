// A rollout brings one change to all machines, one at a time: `keelson upgrade --all`, `reconfigure --all` and `reboot --all`.
// The command coordinates it, and each machine changes itself on a request. Requests, states and the stored rollout pass
// between different releases, so fields can only be added.
import type { Release } from "../release.ts";
import type { MachineSettings } from "../settings.ts";

/** A file that a flag names, as machines tell each other of it. */
export type FileDigest = {
  /** The flag that leads to it, such as `apiserver.audit-policy-file`. */
  readonly flag: string;
  /** The path is absolute, and the same on every machine. `--root` does not move it, since the process reads it as it is. */
  readonly path: string;
  /** The file identifies or describes one machine, so only a machine that has none gets a copy. */
  readonly mayDiffer: boolean;
  /** The SHA-256 of its content. It is empty if the file cannot be read. */
  readonly digest: string;
};

export type Change =
  /** `digests`: the SHA-256 of the package for each architecture. */
  | { readonly kind: "upgrade"; readonly version: string; readonly digests: Readonly<Record<string, string>> }
  /** `flags`: the parsed values of the given flags of `keelson reconfigure`. */
  | {
      readonly kind: "reconfigure";
      readonly flags: Readonly<Record<string, unknown>>;
      readonly ignoredPreflightErrors: readonly string[];
      /** The files that the given flags name, as the coordinator has them. A request lists only its machine's. */
      readonly files?: readonly FileDigest[];
    }
  /** `command`: a shell command that runs in place of the reboot. It cannot be taken back. */
  | { readonly kind: "reboot"; readonly command?: string };

/** `back`: to what the machine had before this rollout. */
export type Direction = "forward" | "back";

export type Target = { readonly name: string; readonly address: string; readonly hasNode: boolean };

/** Kept in the store from before the first machine changes until the rollout has ended, in either direction. */
export type Rollout = {
  readonly id: string;
  readonly change: Change;
  readonly direction: Direction;
  /** The machines that may have got a request, oldest first. */
  readonly begun: readonly Target[];
  /** Why it is being rolled back. */
  readonly failure?: string;
  /** The coordinator's own machine, once that is the only one left to reboot. Its agent ends the rollout after the boot. */
  readonly finishedBy?: string | undefined;
};

export type ChangeRequest = Pick<Rollout, "id" | "change" | "direction"> & {
  /** How long the machine's processes must keep running once they are ready. */
  readonly minReadyMs: number;
};

/** What the machine had before the rollout `id` first touched it. */
export type RollbackPoint = { readonly id: string; readonly release: Release; readonly settings: MachineSettings };

/** `rejected`: the machine changed nothing. `interrupted`: the process died, or the machine lost power. */
export type Job = {
  readonly attempt: string;
  readonly state: "running" | "done" | "failed" | "rejected" | "interrupted";
  readonly message?: string;
};

/** What a machine says when it is shown a request. */
export type MachineState = {
  readonly version: string;
  readonly architecture: string;
  /** It is as the request wants it. */
  readonly isDone: boolean;
  /** Names of its processes that are not ready. */
  readonly failing: readonly string[];
  /** Its latest job, of whatever request. */
  readonly job?: Job;
};

export function commandOf({ kind }: Change): string {
  return `keelson ${kind} --all`;
}

/** The command that ends an unfinished rollout without completing it. */
export function undoCommandOf(change: Change): string {
  return `${commandOf(change)} ${change.kind === "reboot" ? "--cancel" : "--rollback"}`;
}

export function describeChange(change: Change): string {
  if (change.kind === "reboot")
    return change.command === undefined ? "the reboot of all machines" : "the run of --command on all machines";
  if (change.kind === "upgrade") return `the upgrade to ${change.version}`;
  return `the change of ${Object.keys(change.flags)
    .map((name) => `--${name}`)
    .join(", ")}`;
}

/** Equal for equal values, whatever the order of their keys. A field that is absent equals an empty one. */
export function canonical(value: unknown): string {
  if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "";
  if (Array.isArray(value)) return value.length === 0 ? "" : JSON.stringify(value);
  const fields = Object.entries(value).flatMap(([name, field]) => {
    const text = canonical(field);
    return text === "" ? [] : `${JSON.stringify(name)}:${text}`;
  });
  return fields.length === 0 ? "" : `{${fields.toSorted().join()}}`;
}

export function isSameChange(one: Change, other: Change): boolean {
  // An empty list is a value of its flag, so the names are compared too.
  const essenceOf = (change: Change): string => {
    if (change.kind !== "reconfigure") return canonical(change);
    const { flags, files = [] } = change;
    const shared = files.filter(({ mayDiffer }) => !mayDiffer);
    return canonical({ flags, names: Object.keys(flags).toSorted(), shared });
  };
  return essenceOf(one) === essenceOf(other);
}
