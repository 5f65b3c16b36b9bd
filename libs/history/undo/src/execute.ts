// Carries out an undo with ordinary requests, so that authorization and admission apply as for any client.
import { fieldAt, isTerminating, type JsonObject, type JsonValue, listAt, objectAt, textAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import { isCustom, isResource, keyOfRef, type ObjectRef, uidOf, withField } from "@keelson/history";
import type { Write } from "./confirm.ts";
import { attemptsMax, controllerWaitMs, retryMs } from "./limits.ts";
import type { CreateStep, Links, Remark, Replacement, UndoStep, UpdateStep } from "./plan.ts";
import { ReboundVolumes } from "./rebound-volumes.ts";
import { isReclaimable, isRetained } from "./reclaim-policy.ts";
import { type ApiResponse, modify, pathOf, type UndoClient, waitUntil, writeQuery } from "./requests.ts";
import { revertObject, withRevertedManagers } from "./revert-object.ts";

export type { ApiResponse, UndoClient };

export type ExecuteOptions = {
  readonly isDryRun: boolean;
  /** Overwrite fields that were changed again. */
  readonly isForced: boolean;
  /** Called with the index of each step that has been carried out. */
  readonly onStep?: ((index: number) => void) | undefined;
};

const done: ApiResponse = { code: 200, body: {} };

/** Returns what turned out differently from the plan. Throws AppError `history.undo-rejected` at the first rejection. */
export async function executeUndo(
  client: UndoClient,
  steps: readonly UndoStep[],
  options: ExecuteOptions,
): Promise<readonly Remark[]> {
  return (await runSteps(client, steps, options)).notes;
}

/** Does what `executeUndo` does, and also returns the last write to each object. */
export async function runSteps(
  client: UndoClient,
  steps: readonly UndoStep[],
  options: ExecuteOptions,
): Promise<{ readonly notes: readonly Remark[]; readonly writes: readonly Write[] }> {
  const volumes = new ReboundVolumes(steps);
  const run = new UndoRun(client, volumes, options);
  const containers = steps.filter(({ action, ref }) => action === "create" && ref.namespace === "");
  const visited = new Set<string>();
  for (const [index, step] of steps.entries()) {
    // A dry run cannot check an object whose namespace or definition does not exist yet, nor a second step for one.
    const needsEarlierStep = containers.some(({ ref }) => contains(ref, step.ref));
    const isSecondStep = visited.has(keyOfRef(step.ref));
    visited.add(keyOfRef(step.ref));
    if (!(options.isDryRun && (needsEarlierStep || isSecondStep))) await run.step(step, needsEarlierStep);
    options.onStep?.(index);
  }
  if (options.isDryRun) return { notes: run.notes, writes: [] };
  for (const step of steps) if (step.action !== "delete") await run.restoreOwners(step);
  const notes = [...run.notes, ...(await volumes.restorePolicies(client))];
  // The last write to a rebound volume has just been checked, and it has changed the policy again.
  return { notes, writes: [...run.writes.values()].filter(({ step }) => !volumes.has(step)) };
}

function contains(outer: ObjectRef, inner: ObjectRef): boolean {
  if (isResource(outer, "namespaces")) return inner.namespace === outer.name;
  return outer.resource === "customresourcedefinitions" && isCustom(inner) && isResource(inner, outer.name);
}

class UndoRun {
  readonly notes: Remark[] = [];
  /** The last write to each object, by its key. */
  readonly writes = new Map<string, Write>();
  readonly #client: UndoClient;
  readonly #volumes: ReboundVolumes;
  readonly #options: ExecuteOptions;
  readonly #query: string;
  /** The new UID of each restored object, by its former one. */
  readonly #uids = new Map<string, string>();

  constructor(client: UndoClient, volumes: ReboundVolumes, options: ExecuteOptions) {
    this.#client = client;
    this.#volumes = volumes;
    this.#options = options;
    this.#query = writeQuery(options);
  }

  async step(step: UndoStep, needsEarlierStep: boolean): Promise<void> {
    const { claimUid, successors = {} }: Links = step.action === "delete" ? {} : step;
    for (const [formerUid, uid] of Object.entries(successors)) this.#uids.set(formerUid, uid);
    if (claimUid !== undefined && !this.#uids.has(claimUid) && !this.#options.isDryRun)
      return this.#note(step, "is left as it is, because its claim was not restored");
    for (let attempt = 1; ; attempt++) {
      const { code, body } = await this.#attempt(step);
      if (code < 300) return;
      if (attempt === attemptsMax || !(needsEarlierStep && code === 404)) throw rejected(step, body);
      await this.#client.sleep(retryMs);
    }
  }

  /** Owners that were not restored are left out, because the garbage collector would delete the object again. */
  async restoreOwners(step: CreateStep | UpdateStep): Promise<void> {
    const uid = this.#uidAfter(step);
    const formerUids = (step.owners ?? []).map((owner) => textAt(owner, "uid")).filter((one) => this.#uids.has(one));
    if (uid === undefined || formerUids.length === 0) return;
    const renamed = (values: readonly JsonValue[] = []): readonly JsonValue[] =>
      JSON.parse(
        formerUids.reduce((json, one) => json.replaceAll(one, this.#uids.get(one) ?? one), JSON.stringify(values)),
      ) as JsonValue[];
    const owners = renamed(step.owners?.filter((owner) => formerUids.includes(textAt(owner, "uid"))));
    const managers = renamed(step.ownerManagers);
    const { code, body } = await this.#modify(step, uid, (current) => {
      const present = listAt(current, "metadata", "ownerReferences");
      const missing = owners.filter((owner) => !present.some((one) => textAt(one, "uid") === textAt(owner, "uid")));
      const owned = withField(current, ["metadata", "ownerReferences"], [...present, ...missing]);
      return withRevertedManagers(current, owned, { before: owned, managers: { before: managers, after: managers } });
    });
    if (code >= 300) this.#note(step, `did not get its owners back: ${textAt(body, "message")}`);
  }

  /** Returns the UID that the step's object has after the step, or undefined if it was not created. */
  #uidAfter(step: CreateStep | UpdateStep): string | undefined {
    if (step.action === "create") return this.#uids.get(step.formerUid);
    return step.replacement === undefined ? step.uid : this.#uids.get(step.replacement.creation.formerUid);
  }

  #attempt(step: UndoStep): Promise<ApiResponse> {
    if (step.action === "create") return this.#create(step);
    if (step.action === "delete") return this.#delete(step, step.uid, "Background");
    if (step.progress !== undefined && !this.#options.isDryRun) return this.#resume(step, step.uid ?? "");
    return step.replacement === undefined ? this.#update(step) : this.#replace(step, step.replacement);
  }

  async #create(step: CreateStep): Promise<ApiResponse> {
    const collection = pathOf(step, { hasName: false }) + this.#query;
    const body = this.#bound(step, step.progress ? withField(step.body, ["spec", "suspend"], true) : step.body);
    let intended = step.body;
    let response = await this.#client.send("POST", collection, body);
    if (response.code === 409 && step.mayExist)
      response = await this.#client.send("PATCH", pathOf(step) + this.#query, body);
    if (response.code === 409 && textAt(response.body, "reason") === "AlreadyExists") {
      this.#note(step, "has just been created by another client, and is left as it is");
      return done;
    }
    if (response.code === 422 && step.fallback !== undefined && /allocated/.test(textAt(response.body, "message"))) {
      intended = step.fallback;
      response = await this.#client.send("POST", collection, step.fallback);
      this.#note(step, "has a new address or node port, because its former one is taken");
    }
    if (response.code >= 300) return response;
    this.#uids.set(step.formerUid, uidOf(response.body));
    this.writes.set(keyOfRef(step.ref), { step, uid: uidOf(response.body), after: intended });
    return step.progress === undefined || this.#options.isDryRun ? response : this.#resume(step, uidOf(response.body));
  }

  /** A Job is created suspended, and runs only once its status says what it has done already. */
  async #resume(step: CreateStep | UpdateStep, uid: string): Promise<ApiResponse> {
    const patch = { metadata: { uid }, status: objectAt(step.progress) };
    const { code, body } = await this.#client.send("PATCH", `${pathOf(step)}/status${this.#query}`, patch);
    const suspend = step.action === "create" && fieldAt(step.body, "spec", "suspend");
    if (code < 300) return this.#modify(step, uid, (job) => withField(job, ["spec", "suspend"], suspend));
    this.#note(step, `is suspended, and will start from the beginning if it is resumed: ${textAt(body, "message")}`);
    return done;
  }

  #update(step: UpdateStep): Promise<ApiResponse> {
    return this.#modify(step, step.uid, (current) => {
      const reverted = this.#revert(step, current);
      if (step.claimUid !== undefined && isTerminating(current))
        throw rejected(step, { message: "it is being deleted" });
      if (isResource(step.ref, "persistentvolumes") && isReclaimable(current) && isRetained(reverted))
        this.#note(step, "was already Released when it was retained, so its provisioner may have deleted the data");
      const after = this.#volumes.safeVersion(step, this.#bound(step, reverted));
      this.writes.set(keyOfRef(step.ref), { step, uid: uidOf(current), before: current, after });
      return after;
    });
  }

  #revert(step: UpdateStep, current: JsonObject): JsonObject {
    const { object, conflicts } = revertObject(current, step.edits);
    if (conflicts[0] !== undefined && !this.#options.isForced)
      throw rejected(step, { message: `${conflicts[0]} has just changed again` });
    return object;
  }

  /** In a dry run the creation finds the name taken, but only after admission and validation have accepted it. */
  async #replace(step: UpdateStep, { propagationPolicy, creation }: Replacement): Promise<ApiResponse> {
    const current = await this.#client.send("GET", pathOf(step));
    if (current.code >= 300) return current;
    this.#revert(step, current.body);
    const deleted = await this.#delete(step, step.uid ?? "", propagationPolicy);
    if (deleted.code >= 300) return deleted;
    const isGone = async (): Promise<boolean> => {
      const { code, body } = await this.#client.send("GET", pathOf(step));
      return code === 404 || (code < 300 && uidOf(body) !== step.uid);
    };
    if (!this.#options.isDryRun && !(await waitUntil(this.#client, controllerWaitMs, isGone)))
      return { code: 409, body: { message: "it is still being deleted. Undo again when it is gone, to create it" } };
    return this.#create(creation);
  }

  #modify(step: UndoStep, uid: string | undefined, change: (current: JsonObject) => JsonObject): Promise<ApiResponse> {
    return modify(this.#client, step, { uid, change, isDryRun: this.#options.isDryRun });
  }

  #bound({ claimUid = "" }: CreateStep | UpdateStep, object: JsonObject): JsonObject {
    const uid = this.#uids.get(claimUid);
    return claimUid === "" || uid === undefined ? object : withField(object, ["spec", "claimRef", "uid"], uid);
  }

  async #delete(step: UndoStep, uid: string, propagationPolicy: string): Promise<ApiResponse> {
    this.writes.set(keyOfRef(step.ref), { step, uid });
    const options = {
      apiVersion: "v1",
      kind: "DeleteOptions",
      preconditions: { uid },
      propagationPolicy,
    };
    const response = await this.#client.send(
      "DELETE",
      pathOf(step),
      this.#options.isDryRun ? { ...options, dryRun: ["All"] } : options,
    );
    return response.code === 404 || response.code < 300 ? done : response;
  }

  #note({ object }: UndoStep, message: string): void {
    this.notes.push({ object, message });
  }
}

function rejected({ action, object }: UndoStep, status: JsonObject): AppError {
  return new AppError("history.undo-rejected", `cannot ${action} ${object}: ${textAt(status, "message")}`);
}
