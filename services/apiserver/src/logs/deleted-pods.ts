// The log of a deleted pod is readable only for a user who could read it when the pod last existed.
import { builtinRef, keyOfRef } from "@keelson/history";
import type { ChunkHeader } from "@keelson/logs";
import type { UserInfo } from "@keelson/rest";
import { currentNamespace } from "../auth/namespace-scope.ts";
import { Deletions } from "../past/deleted-objects.ts";
import { PastPermissions, readVerbs } from "../past/past-permissions.ts";
import { type LogsParts, type WantedPods, within } from "./parts.ts";

/** Decides for one query, whose caller has the permissions that `logRightOf` asks for. */
export class DeletedPods {
  /** Whether a pod has been refused. */
  hasWithheld = false;
  readonly #parts: LogsParts;
  readonly #permissions: PastPermissions;
  readonly #wanted: WantedPods;
  /** By UID. A pod that the query has seen alive stays readable, since its last lines arrive after its deletion. */
  readonly #decisions = new Map<string, Promise<boolean>>();
  readonly #deletions = new Map<string, Deletions>();

  constructor(parts: LogsParts, user: UserInfo, wanted: WantedPods) {
    this.#parts = parts;
    this.#permissions = new PastPermissions(parts, user);
    this.#wanted = wanted;
  }

  /** Throws AppError `history.indexing` while the history's index is being built. */
  async allows(header: ChunkHeader, lastTime: string): Promise<boolean> {
    const decision = this.#decisions.get(header.uid) ?? this.#decide(header, lastTime);
    this.#decisions.set(header.uid, decision);
    const isAllowed = await decision;
    this.hasWithheld ||= !isAllowed;
    return isAllowed;
  }

  async #decide(header: ChunkHeader, lastTime: string): Promise<boolean> {
    const { namespace, pod, uid } = header;
    const ref = builtinRef("pods", namespace, pod);
    if (this.#parts.objects.cached(keyOfRef(ref))?.object.metadata.uid === uid) return true;
    // The whole past includes pods whose deletion has left the history.
    const whole = await this.#permissions.wholePastIn(namespace);
    const current = currentNamespace(this.#parts.objects, namespace);
    if (whole.since === 0 || (!whole.isEmpty && current !== undefined && within(current)(header, lastTime)))
      return true;
    const deletions = this.#deletions.get(pod) ?? new Deletions(this.#parts, ref);
    this.#deletions.set(pod, deletions);
    const last = await deletions.lastRevisionOf(uid);
    if (last === undefined || last === Infinity) return last === Infinity;
    const pods = { group: "", resource: "pods", namespace };
    const toLogs = await this.#permissions.of({ ...pods, subresource: "log", verbs: ["get"] });
    // A search shows the pod's name and labels too.
    const toPods = this.#wanted.isSearch ? await this.#permissions.of({ ...pods, verbs: readVerbs }) : toLogs;
    return toLogs(pod).has(last) && toPods(pod).has(last);
  }
}
