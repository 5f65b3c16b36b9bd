// Confirms an action's preview and runs it against the real API server, with one disturbance before one of its requests.
// It records what each write did to its object, by reading that before and after.
import { createNodeClock } from "@keelson/adapters/node";
import { type JsonObject, textAt } from "@keelson/api";
import { AppError, text } from "@keelson/base";
import type { HttpClient, HttpClientRequest, HttpClientResponse } from "@keelson/ports";
import type { TestServer } from "../../../services/apiserver/src/testing/test-server.ts";
import { type ActionRequest, perform, type Preview, preview } from "../../../services/dashboard/src/actions/actions.ts";
import type { Outcome } from "../../../services/dashboard/src/actions/outcome.ts";
import { Api } from "../../../services/dashboard/src/cluster/api.ts";
import type { KindInfo } from "../../../services/dashboard/src/cluster/kinds.ts";
import { User } from "../../../services/dashboard/src/cluster/user.ts";
import { DirectHttp } from "../history/recording/direct-http.ts";
import { handlerOf } from "../history/recording/in-memory.ts";

export const interruptions = ["Cancel", "the browser is gone", "the request is lost", "the response is lost"] as const;

export type Disturbance = (typeof interruptions)[number] | (() => Promise<unknown>);

/** A write that the API server accepted. `after` is undefined if the object is gone. */
export type Effect = {
  readonly method: string;
  /** Of the object, without a subresource. */
  readonly path: string;
  readonly before: JsonObject | undefined;
  readonly after: JsonObject | undefined;
  /** It was sent after the user had stopped the action. */
  readonly isLate: boolean;
  /** An undo has failed, and takes back its own earlier write. */
  readonly isRollback: boolean;
};

/** One confirmed preview. `seen` has the objects of its steps as they were then, by path. */
export type Round = {
  readonly preview: Preview;
  readonly seen: ReadonlyMap<string, JsonObject | undefined>;
  readonly effects: readonly Effect[];
  readonly outcome: Outcome;
};

export class Operator {
  /** The requests of the first round. The lists of all kinds count as one. */
  steps = 0;
  readonly #server: TestServer;
  readonly #http: DirectHttp;
  readonly #user: User;
  #planned: { readonly step: number; readonly disturbance: Disturbance } | undefined;
  #isCounting = false;
  #wasListing = false;
  #effects: Effect[] = [];
  #interrupt: ((how: string) => void) | undefined;
  #isStopped = false;

  /** Each has a name of its own, by which its writes are found in the history. */
  constructor(server: TestServer, name: string, kinds?: readonly KindInfo[]) {
    const none = { ca: undefined, certificate: undefined, key: undefined, token: undefined, namespace: undefined };
    const identity = { commonName: name, organizations: ["system:masters"] };
    this.#server = server;
    this.#http = new DirectHttp(handlerOf(server), createNodeClock(), identity);
    const http: HttpClient = { origin: () => ({ ...this.#http.origin(), request: (one) => this.#request(one) }) };
    this.#user = new User(new Api(() => ({ ...none, servers: ["https://cluster"] }), http));
    if (kinds !== undefined) this.#user.kinds = async () => kinds;
  }

  kinds(): Promise<readonly KindInfo[]> {
    return this.#user.kinds();
  }

  /** After "the cluster has changed", it confirms the new preview too, as a user might. */
  async run(request: ActionRequest, step = 0, disturbance?: Disturbance): Promise<readonly Round[]> {
    this.#planned = disturbance && { step, disturbance };
    const first = await this.#round(request, true);
    if (first === undefined) throw new Error("there is no preview");
    const second = first.outcome.state === "changed" ? await this.#round(request, false) : undefined;
    return second === undefined ? [first] : [first, second];
  }

  async #round(request: ActionRequest, isFirst: boolean): Promise<Round | undefined> {
    const shown = await this.#preview(request);
    if (shown === undefined || shown.steps.length === 0) return undefined;
    const seen = new Map<string, JsonObject | undefined>();
    for (const { target } of shown.steps) {
      const path = await this.pathOf(target);
      seen.set(path, await this.#read(path));
    }
    const effects = (this.#effects = []);
    const gone = new AbortController();
    let outcome: Outcome | undefined;
    this.#isCounting = isFirst;
    await perform(
      {
        user: this.#user,
        signal: gone.signal,
        emit: async (report) => void (outcome = "outcome" in report ? report.outcome : outcome),
        warn: () => undefined,
        onInput: (receive) => (this.#interrupt = (how) => (how === "Cancel" ? receive("stop") : gone.abort())),
      },
      { request, previewId: shown.id, acceptsLosses: true, reason: "" },
    );
    this.#isCounting = false;
    if (outcome === undefined) throw new Error("there is no outcome");
    return { preview: shown, seen, effects, outcome };
  }

  async pathOf({ resource, namespace, name }: Preview["steps"][number]["target"]): Promise<string> {
    const kind = await this.#user.kind(resource);
    const root = kind.group === "" ? "/api/v1" : `/apis/${kind.group}/${kind.version}`;
    return `${root}${namespace === "" ? "" : `/namespaces/${namespace}`}/${kind.resource}/${name}`;
  }

  /** Undefined if the action has become impossible. */
  async #preview(request: ActionRequest): Promise<Preview | undefined> {
    const stop = new AbortController();
    const first = Promise.withResolvers<Preview | undefined>();
    const emit = async (shown: Preview): Promise<void> => first.resolve(shown);
    const context = { user: this.#user, signal: stop.signal, emit, warn: () => undefined, onInput: () => undefined };
    preview(context, request).catch((error: unknown) =>
      error instanceof AppError ? first.resolve(undefined) : first.reject(error),
    );
    return first.promise.finally(() => stop.abort());
  }

  async #request(request: HttpClientRequest): Promise<HttpClientResponse> {
    const isLate = this.#isStopped;
    const disturbance = this.#nextDisturbance(request);
    if (typeof disturbance === "function") await disturbance();
    else if (disturbance === "the request is lost") throw connectionLost();
    else if (disturbance === "Cancel" || disturbance === "the browser is gone") {
      this.#isStopped = true;
      this.#interrupt?.(disturbance);
    }
    const response = await this.#sendAndRecord(request, isLate);
    if (disturbance === "the response is lost") throw connectionLost();
    return response;
  }

  #nextDisturbance({ headers }: HttpClientRequest): Disturbance | undefined {
    const isListing = headers?.["accept"]?.includes("PartialObjectMetadataList") === true;
    const isRepeated = isListing && this.#wasListing;
    this.#wasListing = isListing;
    if (!this.#isCounting || isRepeated) return undefined;
    return this.steps++ === this.#planned?.step ? this.#planned.disturbance : undefined;
  }

  async #sendAndRecord(request: HttpClientRequest, isLate: boolean): Promise<HttpClientResponse> {
    const { method, target } = request;
    const send = (): Promise<HttpClientResponse> => this.#http.origin().request(request);
    const body = text(request.body ?? new Uint8Array());
    if (method === "GET" || /dryRun|selfsubject/.test(target + body)) return send();
    const [address = ""] = target.split("?");
    const isCreation = method === "POST" && !address.endsWith("/eviction");
    const path = isCreation
      ? `${address}/${textAt(JSON.parse(body) as JsonObject, "metadata", "name")}`
      : address.replace(/\/(?:scale|eviction)$/, "");
    const before = await this.#read(path);
    const response = await send();
    const isRollback = request.headers?.["keelson-why"]?.startsWith("rollback") === true;
    if (response.status < 300)
      this.#effects.push({ method, path, before, after: await this.#read(path), isLate, isRollback });
    return response;
  }

  async #read(path: string): Promise<JsonObject | undefined> {
    const answer = await this.#server.send({ path });
    return answer.code === 200 ? (answer.json() as JsonObject) : undefined;
  }
}

function connectionLost(): AppError {
  return new AppError("net.disconnected", "connection reset", { retryable: true });
}
