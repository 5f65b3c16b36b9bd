// Applies the files of a manifests folder. Each version of a file is applied once: a restart does not undo what was
// changed in the cluster since, and an old copy on another machine does not come back. Nothing is ever deleted.
import { nextBackoffMs } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import type { ApiClient } from "../client/contract.ts";
import { type AppliedFiles, readApplied, writeApplied } from "./applied-files.ts";
import { ObjectApplier } from "./apply-object.ts";
import { describe, type ManifestObject, parseManifest, stageOf } from "./documents.ts";
import { problemsPerFileMax, retryBaseMs, retryMaxMs } from "./limits.ts";

export type ManifestFile = {
  /** Relative to the folder. */
  readonly name: string;
  /** Differs whenever the file has to be applied again. */
  readonly version: string;
  readonly read: () => Uint8Array;
};

export type ApplierOptions = {
  readonly clock: Clock;
  /** Of the ConfigMap in kube-system that records what was applied. */
  readonly recordName: string;
  /** How a file is named to users: in problems, and in the reason of its writes. */
  readonly label: (name: string) => string;
};

/** A version of a file that is not completely applied yet. */
type Pending = {
  readonly version: string;
  readonly objects: readonly ManifestObject[];
  /** The objects that are left, each with its last error. */
  readonly left: Map<ManifestObject, string | undefined>;
  /** Why the file cannot be read. */
  readonly problem: string | undefined;
  passes: number;
};

export class ManifestApplier {
  readonly #options: ApplierOptions;
  readonly #pending = new Map<string, Pending>();
  /** The files of the last complete pass. */
  #listing: string | undefined;
  #retryAtMs = Infinity;
  #retryMs = retryBaseMs;

  constructor(options: ApplierOptions) {
    this.#options = options;
  }

  isDue(files: readonly ManifestFile[]): boolean {
    return listingOf(files) !== this.#listing || this.#options.clock.monoMs() >= this.#retryAtMs;
  }

  /** One line for each. A failure in the first pass is none yet: a custom resource waits for its definition, for example. */
  problems(): readonly string[] {
    return [...this.#pending].flatMap(([name, { problem, left, passes }]) => {
      const errors = passes < 2 ? [] : [...left].map(([object, error]) => `${describe(object)}: ${error}`);
      const more =
        errors.length > problemsPerFileMax ? [`${errors.length - problemsPerFileMax} more objects failed`] : [];
      const all = problem === undefined ? [...errors.slice(0, problemsPerFileMax), ...more] : [problem];
      return all.map((text) => `${this.#options.label(name)}: ${text}`);
    });
  }

  /** `files` in the order in which to apply them. Throws AppError if the record cannot be read or written. */
  async pass(client: ApiClient, files: readonly ManifestFile[], isStopped: () => boolean): Promise<void> {
    const { clock, recordName } = this.#options;
    const recorded = await readApplied(client, recordName);
    const applied = new Map([...recorded].filter(([name]) => files.some((file) => file.name === name)));
    const due = files.filter(({ name, version }) => applied.get(name)?.version !== version);
    await this.#load(due);
    await this.#apply(client, { due, applied, isStopped });
    if (isStopped()) return;
    const done = [...this.#pending].filter(([, { left, problem }]) => left.size === 0 && problem === undefined);
    for (const [name, { version, objects }] of done) applied.set(name, { version, objects: objects.map(describe) });
    for (const pending of this.#pending.values()) pending.passes++;
    await writeApplied(client, recordName, { applied, problems: this.problems() });
    for (const [name] of done) this.#pending.delete(name);
    const isChanged = listingOf(files) !== this.#listing;
    this.#listing = listingOf(files);
    this.#retryMs = isChanged ? retryBaseMs : nextBackoffMs(this.#retryMs, retryBaseMs, retryMaxMs);
    this.#retryAtMs = [...this.#pending.values()].some(({ left }) => left.size > 0)
      ? clock.monoMs() + this.#retryMs
      : Infinity;
  }

  async #load(due: readonly ManifestFile[]): Promise<void> {
    const pause = (): Promise<void> => new Promise((resolve) => void this.#options.clock.after(0, resolve));
    for (const [name, { version }] of this.#pending)
      if (!due.some((file) => file.name === name && file.version === version)) this.#pending.delete(name);
    for (const { name, version, read } of due) {
      if (this.#pending.has(name)) continue;
      const parsed = await parseManifest(read(), pause);
      const { objects = [], problem } = { objects: undefined, problem: undefined, ...parsed };
      this.#pending.set(name, {
        version,
        objects,
        problem,
        left: new Map(objects.map((one) => [one, undefined])),
        passes: 0,
      });
    }
  }

  async #apply(
    client: ApiClient,
    pass: { due: readonly ManifestFile[]; applied: AppliedFiles; isStopped: () => boolean },
  ): Promise<void> {
    const { due, applied, isStopped } = pass;
    const work = due.flatMap(({ name }) => {
      const pending = this.#pending.get(name);
      return pending?.objects.map((object) => ({ name, object, left: pending.left })) ?? [];
    });
    // Two files would take fields from each other. An object stays with the file that has it, or else goes to the first.
    const owners = new Map<string, string>();
    const wanted = new Set(work.map(({ name, object }) => `${name}\n${describe(object)}`));
    for (const [name, { objects }] of applied) {
      const isRewritten = this.#pending.has(name) && this.#pending.get(name)?.problem === undefined;
      for (const id of objects) if (!isRewritten || wanted.has(`${name}\n${id}`)) owners.set(id, name);
    }
    const applier = new ObjectApplier(client);
    for (const { name, object, left } of work.toSorted((a, b) => stageOf(a.object) - stageOf(b.object))) {
      const owner = owners.get(describe(object)) ?? name;
      owners.set(describe(object), owner);
      if (!left.has(object) || isStopped()) continue;
      const isShared = owner !== name && object.kind !== "Namespace";
      const error = isShared ? `it is also in ${owner}` : await applier.apply(object, this.#options.label(name));
      if (error === undefined) left.delete(object);
      else left.set(object, error);
    }
  }
}

function listingOf(files: readonly ManifestFile[]): string {
  return JSON.stringify(files.map(({ name, version }) => [name, version]));
}
