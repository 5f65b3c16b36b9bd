// One sequence's connection to a server, and its transcript. Uids and resource versions are numbered in the order in
// which they appear, so the transcript shows whether a write changed the object.
import { setTimeout as sleep } from "node:timers/promises";
import { isJsonObject, type JsonObject, type JsonValue } from "@keelson/api";
import { sortedJson } from "../edits.ts";
import type { Request, Response, Send } from "../requests.ts";
import type { Webhook } from "./webhook.ts";

export type Sequence = (session: Session) => Promise<void>;

/** What each step returned, by its name. */
export type Transcript = ReadonlyMap<string, JsonValue>;

const attemptsMax = 200;
const retryMs = 100;

const patchTypes = {
  merge: "application/merge-patch+json",
  json: "application/json-patch+json",
  strategic: "application/strategic-merge-patch+json",
  apply: "application/apply-patch+yaml",
} as const;

export type Verb = "GET" | "POST" | "PUT" | "DELETE" | keyof typeof patchTypes;

export class Session {
  /** The sequence's own namespace, which also makes names of cluster-scoped objects unique. */
  readonly namespace: string;
  readonly webhook: Webhook;
  readonly transcript: Map<string, JsonValue> = new Map();
  readonly #send: Send;
  readonly #numbers = { uid: new Map<string, number>(), resourceVersion: new Map<string, number>() };

  constructor(send: Send, namespace: string, webhook: Webhook) {
    this.#send = send;
    this.namespace = namespace;
    this.webhook = webhook;
  }

  /** The path of a collection in the sequence's namespace. */
  path(apiVersion: string, resource: string): string {
    return `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}/namespaces/${this.namespace}/${resource}`;
  }

  /** Sends a request and records the response as the step `name`. */
  async step(name: string, verb: Verb, path: string, body?: unknown): Promise<JsonObject> {
    const response = await this.#send(requestOf(verb, path, body));
    this.record(name, { code: response.code, warnings: response.warnings, body: response.body });
    return response.body;
  }

  /** Sends a request that must succeed, without recording it. */
  async prepare(verb: Verb, path: string, body?: unknown): Promise<JsonObject> {
    const response = await this.#send(requestOf(verb, path, body));
    if (response.code >= 300) throw new Error(`${verb} ${path}: ${JSON.stringify(response.body)}`);
    return response.body;
  }

  /** Repeats a request, without recording it, until the server's caches and controllers give the wanted response. */
  async until(isDone: (response: Response) => boolean, verb: Verb, path: string, body?: unknown): Promise<void> {
    let response: Response | undefined;
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      // Upstream's 404 for a resource that it does not serve yet is not JSON.
      response = await this.#send(requestOf(verb, path, body)).catch(() => undefined);
      if (response !== undefined && isDone(response)) return;
      await sleep(retryMs);
    }
    throw new Error(`${verb} ${path} still returns ${JSON.stringify(response)}`);
  }

  record(name: string, value: JsonValue): void {
    if (this.transcript.has(name)) throw new Error(`two steps are named "${name}"`);
    const text = sortedJson(this.#comparable(JSON.parse(sortedJson(value)) as JsonValue, false) ?? null)
      .replaceAll(/\b(?!2020)\d{4}-\d\d-\d\dT[\d:.]+Z/g, "<now>")
      .replaceAll(/\b(?!0{8})[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, (uid) => this.#numbered("uid", uid))
      .replaceAll(/(?<=ResourceVersion in [a-z ]+[:(] ?\(?)\d{2,}/g, "<resourceVersion>")
      .replaceAll(/(?<=prefix-)[b-z2-9]{5}\b/g, "<suffix>")
      .replaceAll(/10\.96\.\d+\.\d+|(?<=127\.0\.0\.1:)\d+/g, "<allocated>");
    this.transcript.set(name, JSON.parse(text) as JsonValue);
  }

  /** Empty values are dropped, because Go writes some that Keelson omits. They count in custom resources and field sets. */
  #comparable(value: JsonValue, keepsEmpty: boolean): JsonValue | undefined {
    if (Array.isArray(value)) {
      const items = value.map((item: JsonValue) => this.#comparable(item, keepsEmpty) ?? {});
      return items.length > 0 || keepsEmpty ? items : undefined;
    }
    if (!isJsonObject(value)) return value === null && !keepsEmpty ? undefined : value;
    const isCustom = typeof value["apiVersion"] === "string" && value["apiVersion"].includes(".example.com/");
    const entries = Object.entries(value).flatMap(([key, item = null]): [string, JsonValue][] => {
      if (key === "resourceVersion" && typeof item === "string" && item !== "")
        return [[key, this.#numbered(key, item)]];
      const kept = this.#comparable(
        inFixedOrder(key, item),
        key === "fieldsV1" || (key !== "metadata" && (keepsEmpty || isCustom)),
      );
      return kept === undefined ? [] : [[key, kept]];
    });
    return entries.length > 0 || keepsEmpty ? Object.fromEntries(entries) : undefined;
  }

  #numbered(what: "uid" | "resourceVersion", value: string): string {
    const numbers = this.#numbers[what];
    if (!numbers.has(value)) numbers.set(value, numbers.size + 1);
    return `<${what} ${numbers.get(value)}>`;
  }
}

function inFixedOrder(key: string, value: JsonValue): JsonValue {
  if (!Array.isArray(value)) return value;
  if (key === "managedFields") return byManager(value);
  // Upstream repeats some causes, and lists conflicts in random order.
  return key === "causes"
    ? [...new Set(value.map(sortedJson))].sort().map((json) => JSON.parse(json) as JsonValue)
    : value;
}

/** Servers sort the entries by time, which depends on the second in which each request arrived. */
function byManager(entries: readonly JsonValue[]): JsonObject {
  const named = entries.filter(isJsonObject).map(({ manager, operation, subresource, time, ...rest }) => {
    const name = [manager, operation, subresource].filter((part) => typeof part === "string").join(" ");
    return [name, { ...rest, hasTime: time !== undefined }] as const;
  });
  return Object.fromEntries(named);
}

function requestOf(verb: Verb, path: string, body: unknown): Request {
  const patchType = verb in patchTypes ? patchTypes[verb as keyof typeof patchTypes] : undefined;
  const isNamed = verb === "GET" || verb === "DELETE" || path.includes("fieldManager=");
  return {
    method: patchType === undefined ? verb : "PATCH",
    path: isNamed ? path : `${path}${path.includes("?") ? "&" : "?"}fieldManager=test`,
    ...(body === undefined ? {} : { contentType: patchType ?? "application/json", body: JSON.stringify(body) }),
  };
}
