// The writes of hooks, which Helm and Argo CD create around an operation, wait for, and often delete again.
import { inParallel } from "@keelson/control";
import type { Caveat } from "../../report.ts";
import { readLive, subjectKey, tryCreation, tryWrite, type Write } from "../dry-runs.ts";
import type { WriteMethod } from "../write-methods.ts";
import { caveatAbout, type Placed, type ToolCluster } from "./tool.ts";

/** A hook, with its policy: whether an earlier one is deleted before it, and whether it is deleted once it has succeeded. */
export type Hook = Placed & { readonly isDeletedBefore: boolean; readonly isDeletedAfter: boolean };

/** Deleting one of these destroys data or stops a service, so it counts even if the object is a hook. */
const lastingKinds: ReadonlySet<string> = new Set([
  ...["Namespace", "PersistentVolume", "PersistentVolumeClaim", "CustomResourceDefinition"],
  ...["Deployment", "StatefulSet", "DaemonSet", "Service"],
]);

/** Runs the phases of one operation. It remembers what an earlier phase has left, which the cluster does not know of. */
export class HookRunner {
  readonly #cluster: ToolCluster;
  readonly #method: WriteMethod;
  /** The last write of each hook so far, by `subjectKey`. */
  readonly #written = new Map<string, Write>();

  /** `method` is how a hook is created. */
  constructor(cluster: ToolCluster, method: WriteMethod) {
    this.#cluster = cluster;
    this.#method = method;
  }

  /** Returns the writes of one phase. Hooks that have succeeded are deleted when all have, the last one first. */
  async run(hooks: readonly Hook[]): Promise<readonly Write[]> {
    const started = await inParallel(hooks, (hook) => this.#start(hook));
    const ended = hooks.flatMap((hook, at) => {
      const created = started[at]?.at(-1);
      return hook.isDeletedAfter && created !== undefined ? [deletionOf(created, created.wanted)] : [];
    });
    const writes = [...started.flat(), ...ended.toReversed()];
    for (const one of writes) this.#written.set(subjectKey(one), one);
    return writes;
  }

  /** Says that the programs of the hooks so far have not run. */
  caveats(): readonly Caveat[] {
    const programs = [...this.#written.values()].filter(({ type }) => isProgram(type.kind));
    return caveatAbout(programs, "These hooks are assumed to succeed, and what they do is not simulated:");
  }

  async #start({ manifest, isDeletedBefore, isDeletedAfter, ...subject }: Hook): Promise<readonly Write[]> {
    const { kind } = subject.type;
    const read = await readLive(this.#cluster.send, subject);
    const earlier = this.#written.get(subjectKey(subject));
    const existing = earlier === undefined ? read.live : earlier.wanted;
    const isPassing = isProgram(kind) || (isDeletedAfter && !(lastingKinds.has(kind) && existing !== undefined));
    const base = { ...read, isHook: isPassing };
    const attempt = (from: Write, method: WriteMethod) => tryWrite(this.#cluster, from, { manifest, method });
    if (existing !== undefined && !isDeletedBefore)
      return [await attempt(this.#method.kind === "server-side" ? base : { ...base, live: undefined }, this.#method)];
    // A setting that is deleted and at once created again has been updated, as far as anything that uses it can tell.
    if (read.live !== undefined && !isPassing && !lastingKinds.has(kind)) {
      const updated = await attempt(base, { ...this.#method, kind: "replace" });
      if (updated.refusal === undefined) return [updated];
    }
    const creation = await tryCreation(this.#cluster, base, { manifest, method: this.#method });
    return existing === undefined ? [creation] : [deletionOf(base, existing), creation];
  }
}

function isProgram(kind: string): boolean {
  return kind === "Job" || kind === "Pod";
}

function deletionOf({ type, namespace, name, isHook, isNewKind }: Write, live: Write["live"]): Write {
  return { type, namespace, name, isHook, isNewKind, live };
}
