// Carries out an undo with ordinary requests, so that authorization and admission apply as for any client.
import { isJsonObject, jsonEqual, type JsonObject, type JsonValue } from "@keelson/api";
import { AppError } from "@keelson/base";
import { revert } from "../diff/revert.ts";
import { textAt, withField } from "../json.ts";
import { isCustom, isResource, type ObjectRef } from "../object-ref.ts";
import { uidOf } from "../owners.ts";
import type { CreateStep, DeleteStep, Remark, UndoStep, UpdateStep } from "./plan.ts";
import { isBookkeepingConflict } from "./planner.ts";

export type ApiResponse = { readonly code: number; readonly body: JsonObject };

export type UndoClient = {
  /** PATCH sends a JSON merge patch. */
  readonly send: (
    method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE",
    path: string,
    body?: JsonObject,
  ) => Promise<ApiResponse>;
  readonly sleep: (ms: number) => Promise<void>;
};

export type ExecuteOptions = {
  readonly isDryRun: boolean;
  /** Overwrite fields that were changed again. */
  readonly isForced: boolean;
};

/** Attempts of a write that lost a race, or that waits for a restored definition or ServiceAccount. */
const attemptsMax = 40;
const retryMs = 250;

/** Returns what turned out differently from the plan. Throws AppError `history.undo-rejected` at the first rejection. */
export async function executeUndo(
  client: UndoClient,
  steps: readonly UndoStep[],
  options: ExecuteOptions,
): Promise<readonly Remark[]> {
  const run = new UndoRun(client, options);
  for (const step of steps) {
    // A dry run cannot check an object whose namespace or definition does not exist yet.
    const needsEarlierStep = steps.some((other) => other.action === "create" && contains(other.ref, step.ref));
    if (!(options.isDryRun && needsEarlierStep)) await run.step(step, needsEarlierStep);
  }
  if (!options.isDryRun) for (const step of steps) if (step.action === "create") await run.restoreOwners(step);
  return run.notes;
}

function contains(outer: ObjectRef, inner: ObjectRef): boolean {
  if (isResource(outer, "namespaces")) return inner.namespace === outer.name;
  return outer.resource === "customresourcedefinitions" && isCustom(inner) && isResource(inner, outer.name);
}

class UndoRun {
  readonly notes: Remark[] = [];
  readonly #client: UndoClient;
  readonly #options: ExecuteOptions;
  readonly #query: string;
  /** The new UID of each restored object, by its former one. */
  readonly #uids = new Map<string, string>();

  constructor(client: UndoClient, options: ExecuteOptions) {
    this.#client = client;
    this.#options = options;
    this.#query = `?fieldManager=keelson-undo${options.isDryRun ? "&dryRun=All" : ""}`;
  }

  async step(step: UndoStep, needsEarlierStep: boolean): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const { code, body } = await this.#attempt(step);
      if (code < 300) return;
      const isRace = code === 409 && step.action === "update";
      if (attempt === attemptsMax || !(isRace || (needsEarlierStep && code === 404))) throw rejected(step, body);
      await this.#client.sleep(isRace ? 0 : retryMs);
    }
  }

  /** Owners that were not restored are left out, because the garbage collector would delete the object again. */
  async restoreOwners(step: CreateStep): Promise<void> {
    if (!this.#uids.has(step.formerUid)) return;
    const ownerReferences: JsonValue[] = [];
    for (const owner of step.owners.filter(isJsonObject)) {
      const uid = this.#uids.get(textAt(owner, "uid"));
      if (uid !== undefined) ownerReferences.push(withField(owner, ["uid"], uid));
      else
        this.notes.push({
          object: step.object,
          message: `is no longer owned by ${textAt(owner, "kind")} ${textAt(owner, "name")}`,
        });
    }
    if (ownerReferences.length === 0) return;
    const { code, body } = await this.#client.send("PATCH", pathOf(step) + this.#query, {
      metadata: { ownerReferences },
    });
    if (code >= 300) this.notes.push({ object: step.object, message: `has no owners: ${textAt(body, "message")}` });
  }

  #attempt(step: UndoStep): Promise<ApiResponse> {
    return step.action === "create"
      ? this.#create(step)
      : step.action === "update"
        ? this.#update(step)
        : this.#delete(step);
  }

  async #create(step: CreateStep): Promise<ApiResponse> {
    const collection = pathOf(step, { hasName: false }) + this.#query;
    let response = await this.#client.send("POST", collection, step.body);
    if (response.code === 409 && step.mayExist)
      response = await this.#client.send("PATCH", pathOf(step) + this.#query, step.body);
    if (response.code === 409 && textAt(response.body, "reason") === "AlreadyExists") {
      this.notes.push({
        object: step.object,
        message: "has just been created by another client, and is left as it is",
      });
      return { code: 200, body: {} };
    }
    if (response.code === 422 && step.fallback !== undefined && /allocated/.test(textAt(response.body, "message"))) {
      response = await this.#client.send("POST", collection, step.fallback);
      this.notes.push({
        object: step.object,
        message: "has a new address or node port, because its former one is taken",
      });
    }
    if (response.code < 300) this.#uids.set(step.formerUid, uidOf(response.body));
    return response;
  }

  async #update(step: UpdateStep): Promise<ApiResponse> {
    const current = await this.#client.send("GET", pathOf(step));
    if (current.code >= 300) return current;
    const { object, conflicts } = revert(current.body, step.edits);
    const [conflict] = conflicts.filter((path) => !isBookkeepingConflict(path));
    if (conflict !== undefined && !this.#options.isForced)
      throw rejected(step, { message: `${conflict} has just changed again` });
    return jsonEqual(object, current.body)
      ? { code: 200, body: {} }
      : this.#client.send("PUT", pathOf(step) + this.#query, object);
  }

  async #delete(step: DeleteStep): Promise<ApiResponse> {
    const options = {
      apiVersion: "v1",
      kind: "DeleteOptions",
      preconditions: { uid: step.uid },
      propagationPolicy: "Background",
    };
    const response = await this.#client.send(
      "DELETE",
      pathOf(step),
      this.#options.isDryRun ? { ...options, dryRun: ["All"] } : options,
    );
    return response.code === 404 || response.code < 300 ? { code: 200, body: {} } : response;
  }
}

function pathOf({ apiVersion, ref }: UndoStep, { hasName = true } = {}): string {
  const root = apiVersion.includes("/") ? "apis" : "api";
  const namespace = ref.namespace === "" ? [] : ["namespaces", ref.namespace];
  const parts = [root, ...apiVersion.split("/"), ...namespace, ref.resource, ...(hasName ? [ref.name] : [])];
  return `/${parts.map(encodeURIComponent).join("/")}`;
}

function rejected({ action, object }: UndoStep, status: JsonObject): AppError {
  return new AppError("history.undo-rejected", `cannot ${action} ${object}: ${textAt(status, "message")}`);
}
