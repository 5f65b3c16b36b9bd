// One client of the ledger. It sends each write once, with an ID of its own, and records what it was told.
import { type JsonObject, type ResourceType, textAt } from "@keelson/api";
import { AppError, type Prng, utf8 } from "@keelson/base";
import { type ApiTransport, collectionPath, readResponse } from "@keelson/control";
import type { Clock } from "@keelson/ports";
import type { Effect, LedgerRequest, RequestOutcome } from "./contract.ts";
import { prepareAttemptsMax, preparePauseMs } from "./limits.ts";

/** Every request ID begins with this. */
export const requestIdPrefix = "ledger-";

/** What the writers of one run share. */
export type Journal = {
  readonly clock: Clock;
  readonly namespace: string;
  readonly requests: LedgerRequest[];
  readonly nextId: () => string;
  knownRevision: number;
};

export type Reply = Pick<LedgerRequest, "outcome" | "status" | "response">;

type Write = {
  readonly method: string;
  readonly type: ResourceType;
  /** What follows the path of the collection: `/NAME`, `/NAME/status` or a query. */
  readonly suffix: string;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly effect?: Effect;
};

export class Writer {
  readonly prng: Prng;
  readonly #journal: Journal;
  readonly #workload: string;
  readonly #transport: ApiTransport;

  constructor(
    journal: Journal,
    own: { readonly workload: string; readonly transport: ApiTransport; readonly prng: Prng },
  ) {
    this.#journal = journal;
    this.#workload = own.workload;
    this.#transport = own.transport;
    this.prng = own.prng;
  }

  get namespace(): string {
    return this.#journal.namespace;
  }

  /** Undefined if the object does not exist, or could not be read. */
  async get(type: ResourceType, name: string): Promise<JsonObject | undefined> {
    const response = await unlessFailed(this.#transport.send("GET", `${this.#path(type)}/${name}`));
    return response?.code === 200 ? response.body : undefined;
  }

  create(type: ResourceType, object: JsonObject): Promise<Reply> {
    const apiVersion = type.group === "" ? type.version : `${type.group}/${type.version}`;
    return this.send({ method: "POST", type, suffix: "", body: { apiVersion, kind: type.kind, ...object } });
  }

  delete(type: ResourceType, name: string): Promise<Reply> {
    return this.send({ method: "DELETE", type, suffix: `/${name}`, effect: { kind: "delete" } });
  }

  /** The operations must change the object whenever they apply. */
  jsonPatch(type: ResourceType, name: string, operations: readonly JsonObject[]): Promise<Reply> {
    const contentType = "application/json-patch+json";
    return this.send({ method: "PATCH", type, suffix: `/${name}`, body: operations, contentType });
  }

  mergePatch(
    type: ResourceType,
    name: string,
    { patch, isSet }: { readonly patch: JsonObject; readonly isSet: (object: JsonObject) => boolean },
  ): Promise<Reply> {
    const contentType = "application/merge-patch+json";
    return this.send({
      method: "PATCH",
      type,
      suffix: `/${name}`,
      body: patch,
      contentType,
      effect: { kind: "set", isSet },
    });
  }

  send({
    method,
    type,
    suffix,
    body,
    contentType = "application/json",
    effect = { kind: "write" },
  }: Write): Promise<Reply> {
    const target = this.#path(type) + suffix;
    return this.record({ what: `${method} ${target}`, resource: type.resource, effect }, async (id) => {
      const headers = { "audit-id": id, "content-type": contentType };
      const content = body === undefined ? {} : { body: utf8(JSON.stringify(body)) };
      const head = await this.#transport.request({ method, target, headers, ...content });
      const { code: status, body: response } = await readResponse(head);
      return { outcome: outcomeOfStatus(status, head.headers["retry-after"] !== undefined), status, response };
    });
  }

  /** Records the write that `attempt` makes under the given ID. If it throws an AppError, the outcome is unknown. */
  async record(
    about: Pick<LedgerRequest, "what" | "resource" | "effect">,
    attempt: (id: string) => Promise<Reply>,
  ): Promise<Reply> {
    const journal = this.#journal;
    const { clock, knownRevision } = journal;
    const id = journal.nextId();
    const sentMs = clock.monoMs();
    const reply: Reply = (await unlessFailed(attempt(id))) ?? { outcome: "unknown", status: 0, response: {} };
    journal.knownRevision = Math.max(journal.knownRevision, resourceVersionOf(reply.response));
    journal.requests.push({
      ...about,
      ...reply,
      id,
      workload: this.#workload,
      knownRevision,
      sentMs,
      endedMs: clock.monoMs(),
    });
    return reply;
  }

  /**
   * Creates the object unless it exists, and waits until the cache of this writer's API server has it and it `isReady`.
   * Throws AppError `api.rejected` if that takes too long.
   */
  async ensure(
    type: ResourceType,
    object: JsonObject,
    isReady: (stored: JsonObject) => boolean = () => true,
  ): Promise<void> {
    const name = textAt(object, "metadata", "name");
    let reply: Reply | undefined;
    for (let attempt = 0; attempt < prepareAttemptsMax; attempt++) {
      const stored = await this.get(type, `${name}?resourceVersion=0`);
      if (stored !== undefined && isReady(stored)) return;
      if (stored === undefined) reply = await this.create(type, object);
      if (attempt > 0) await this.sleep(preparePauseMs);
    }
    const why = textAt(reply?.response, "message") || "it did not become ready";
    throw new AppError("api.rejected", `the ledger could not prepare ${type.resource}/${name}: ${why}`);
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.#journal.clock.after(delayMs, resolve));
  }

  #path(type: ResourceType): string {
    return collectionPath(type, type.namespaced ? this.namespace : undefined);
  }
}

function outcomeOfStatus(status: number, hasRetryAfter: boolean): RequestOutcome {
  if (status >= 200 && status < 300) return "accepted";
  return (status >= 400 && status < 500) || hasRetryAfter ? "refused" : "unknown";
}

/** 0 for a body without one, such as a Status. */
export function resourceVersionOf(body: JsonObject): number {
  return Number(textAt(body, "metadata", "resourceVersion"));
}

/** Undefined if the environment failed. A programming error is thrown on. */
export async function unlessFailed<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof AppError) return undefined;
    throw error;
  }
}
