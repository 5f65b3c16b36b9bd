// Finds the program behind a deletion or a removed field that Helm made. Neither leaves a trace in managedFields, but
// Helm marks the record of a release as pending while it works, and each object names its release in an annotation.
import { type JsonObject, textAt } from "@keelson/api";
import type { WriteCause } from "@keelson/etcd-client";
import { isResource } from "@keelson/history";
import { helmRunMs, helmRunsMax, helmTailMs } from "../limits.ts";
import type { Difference } from "./reactions.ts";

type Run = { readonly author: WriteCause; readonly untilMs: number };

/** The runs of Helm that are going on, or have just ended. */
export class HelmRuns {
  /** By namespace and name of the release. */
  readonly #runs = new Map<string, Run>();

  /** The author of the run that a change without a known author probably belongs to. */
  authorOf(change: Difference): WriteCause | undefined {
    const object = change.before ?? {};
    const annotation = (name: string): string => textAt(object, "metadata", "annotations", `meta.helm.sh/${name}`);
    const release =
      releaseOfRecord(change, object) ?? `${annotation("release-namespace")}/${annotation("release-name")}`;
    const run = this.#runs.get(release);
    return run !== undefined && change.atMs <= run.untilMs ? run.author : undefined;
  }

  /** Notes a change with a known author. */
  add(change: Difference, { actor, agent }: WriteCause): void {
    const release = change.after && releaseOfRecord(change, change.after);
    if (release === undefined || actor === undefined || agent === undefined) return;
    const isPending = /^(?:pending-|uninstalling$)/.test(textAt(change.after, "metadata", "labels", "status"));
    // Each resource has its own watch, so a deletion can arrive after the record that ends its run.
    const untilMs = change.atMs + (isPending ? helmRunMs : helmTailMs);
    this.#runs.delete(release);
    this.#runs.set(release, { author: { authorFrom: "context", actor, agent }, untilMs });
    const [oldest] = this.#runs.keys();
    if (this.#runs.size > helmRunsMax && oldest !== undefined) this.#runs.delete(oldest);
  }
}

function releaseOfRecord({ ref }: Difference, object: JsonObject): string | undefined {
  const isRecord = isResource(ref, "secrets") || isResource(ref, "configmaps");
  const label = (name: string): string => textAt(object, "metadata", "labels", name);
  return isRecord && label("owner") === "helm" ? `${ref.namespace}/${label("name")}` : undefined;
}
