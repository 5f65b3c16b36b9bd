// Sends a scenario's requests to one server, and notes the effects of each: the response, every object that changed in
// the store, the calls of the webhooks, and the audit event.
import { builtinKinds, type JsonObject, type JsonValue, type Kind, stringAt } from "@keelson/api";
import { edited, parsePath } from "../edits.ts";
import { loadFixtures } from "../fixtures.ts";
import { nameIn, pathOf } from "../requests.ts";
import { remove } from "../run-kind.ts";
import type { Webhook } from "../sequences/webhook.ts";
import { auditFacts, managerFacts, masked, nameOf, objectFacts, responseFacts, reviewFacts } from "./facts.ts";
import { type AuditedResponse, type Server, testerPrefix, type UserRequest } from "./server.ts";
import { widgets } from "./subjects.ts";
import { until } from "./wait.ts";

export const aspects = ["response", "stored", "webhooks", "audit"] as const;
export type Effects = Readonly<Record<(typeof aspects)[number], readonly string[]>>;

export type Scenario = (observer: Observer) => Promise<void>;

export type Step = {
  readonly method: string;
  readonly path: string;
  readonly body?: JsonValue | undefined;
  /** By default JSON, and for PATCH a merge patch. */
  readonly contentType?: string | undefined;
  readonly user?: string | undefined;
  /** Returns a webhook's response to a review. By default it allows the request. */
  readonly respond?: ((webhook: string, review: JsonObject) => JsonObject) | undefined;
  /** Whether the text of an error is compared. */
  readonly hasMessage?: boolean;
  /** By default, all. */
  readonly aspects?: readonly (keyof Effects)[];
};

const fixtures = loadFixtures();

/** Controllers inside the API server write these when they like. */
const backgroundKeys = /\/(kube-system|default)\/|^\/registry\/(ranges|masterleases|peerserverleases)\//;
const backgroundKinds: ReadonlySet<string> = new Set(["APIService", "FlowSchema", "PriorityLevelConfiguration"]);

export class Observer {
  readonly server: Server;
  /** The scenario's own. */
  readonly namespace: string;
  /** By the name of each step. */
  readonly effects: Map<string, Effects> = new Map();
  readonly #webhook: Webhook;
  readonly #kinds: Kind[] = [...builtinKinds.all, widgets];
  /** Every object that the scenario has written, by its path. */
  readonly #objects = new Map<string, JsonObject>();
  readonly #nodePorts = new Map<string, number>();
  #subject: Kind | undefined;
  #auditLog = "";

  constructor(server: Server, webhook: Webhook, namespace: string) {
    this.server = server;
    this.namespace = namespace;
    this.#webhook = webhook;
  }

  /** Names the kind that the scenario is about. Its name is masked, so that scenarios share lines of the recording. */
  setSubject(kind: Kind): void {
    this.#subject = kind;
    this.#kinds.unshift(kind);
  }

  kindOf(object: JsonObject): Kind {
    const kind = this.#kinds.find((each) => each.kind === object["kind"]);
    if (kind === undefined) throw new Error(`${nameOf(object)} is not served`);
    return kind;
  }

  pathOf(object: JsonObject, ...rest: readonly string[]): string {
    const namespace = stringAt(object, "metadata", "namespace") || this.namespace;
    return pathOf({ kind: this.kindOf(object), namespace }, ...rest);
  }

  /** Sends a request that must succeed, as an administrator. */
  async prepare(method: string, path: string, body?: JsonValue): Promise<JsonObject> {
    const response = await this.server.send(requestOf({ method, path, body }));
    if (response.code >= 300) throw new Error(`${method} ${path}: ${response.text}`);
    return response.body;
  }

  /** Creates an object, and writes its status if it has one. */
  async create({ status, ...object }: JsonObject): Promise<JsonObject> {
    const created = await this.prepare("POST", this.pathOf(object), object);
    return status === undefined
      ? created
      : this.prepare("PATCH", this.pathOf(object, nameIn(object), "status"), { status });
  }

  async remove(object: JsonObject): Promise<void> {
    const namespace = stringAt(object, "metadata", "namespace") || this.namespace;
    await remove(this.server.send, { kind: this.kindOf(object), namespace }, nameIn(object));
  }

  /** Notes the effects of a request under `name`. Returns the objects that it has created, changed or deleted. */
  async step(name: string, step: Step): Promise<{ response: AuditedResponse; written: readonly JsonObject[] }> {
    await this.#readChanges();
    const known = [...this.#objects.values()];
    const sent = [step.body].filter((body): body is JsonObject => typeof body === "object" && !Array.isArray(body));
    const referenceOf = (object: JsonObject): JsonObject | undefined =>
      this.#comparable(known.find((each) => isSame(each, object)) ?? sent.find(({ kind }) => kind === object["kind"]));
    const reviews: [string, JsonObject][] = [];
    this.#webhook.respond = (review, urlPath) => {
      reviews.push([urlPath.slice(1), review]);
      return step.respond?.(urlPath.slice(1), review) ?? {};
    };
    const wanted = step.aspects ?? aspects;
    const user = step.user ?? (wanted.includes("webhooks") ? testerPrefix : "admin");
    const response = await this.server.send({ ...requestOf(step), user });
    const changes = await this.#readChanges();
    const body = this.#comparable(response.body) ?? {};
    const effects = {
      response: responseFacts({ ...response, body }, referenceOf, step.hasMessage === true),
      stored: changes.flatMap((change) => this.#storedFacts(change, referenceOf)),
      webhooks: reviews.flatMap(([webhook, review]) => reviewFacts(webhook, this.#review(review), referenceOf)),
      audit: wanted.includes("audit") ? auditFacts(await this.#auditEvent(response.auditId)) : [],
    };
    this.note(name, Object.fromEntries(wanted.map((aspect) => [aspect, effects[aspect]])));
    return { response, written: changes.map(({ before, after }) => after ?? before ?? {}) };
  }

  /** Sends all requests at once. Returns their status codes, and how often each webhook was called. */
  async together(steps: readonly Step[]): Promise<{ codes: number[]; calls: string[] }> {
    const calls: string[] = [];
    this.#webhook.respond = (_review, urlPath) => {
      calls.push(urlPath.slice(1));
      return {};
    };
    const sent = steps.map((step) => this.server.send({ ...requestOf(step), user: testerPrefix }));
    return { codes: (await Promise.all(sent)).map(({ code }) => code), calls };
  }

  note(name: string, effects: Partial<Effects>): void {
    if (this.effects.has(name)) throw new Error(`two steps are named "${name}"`);
    this.#nodePorts.clear();
    const entries = aspects.map((aspect) => [aspect, (effects[aspect] ?? []).map((fact) => this.#masked(fact)).sort()]);
    this.effects.set(name, Object.fromEntries(entries) as Effects);
  }

  #masked(fact: string): string {
    const text = masked(fact, this.#nodePorts).replaceAll(new RegExp(`${this.namespace}(-\\d+)?`, "g"), "<namespace>");
    if (this.#subject === undefined) return text;
    const { kind, resource } = this.#subject;
    return text.replaceAll(new RegExp(`\\b${kind}(?=List|\\b)`, "g"), "<Kind>").replaceAll(resource, "<resource>");
  }

  #storedFacts({ before, after }: Change, referenceOf: (object: JsonObject) => JsonObject | undefined): string[] {
    if (after === undefined) return before === undefined ? [] : [`${nameOf(before)} deleted`];
    const reference = this.#comparable(before) ?? referenceOf(after);
    const facts = [...objectFacts(this.#comparable(after) ?? {}, reference), ...managerFacts(after, before)];
    // An allocator's IPAddress has no request to be compared with.
    const isAllocated = after["kind"] === "IPAddress" && this.#subject?.kind !== "IPAddress";
    const all = [...(before === undefined ? ["created"] : []), ...(isAllocated ? [] : facts)];
    return all.map((fact) => `${nameOf(after)} ${fact}`);
  }

  #review(review: JsonObject): JsonObject {
    const [object = null, oldObject = null] = [review["object"], review["oldObject"]].map((each) =>
      this.#comparable((each ?? undefined) as JsonObject | undefined),
    );
    return { ...review, object, oldObject };
  }

  /** Without the fields that a controller inside the API server writes. */
  #comparable(object: JsonObject | undefined): JsonObject | undefined {
    if (object === undefined || object["kind"] === "ResourceQuota") return object;
    const { ignore = [] } = fixtures.find(({ kind }) => kind === object["kind"]) ?? {};
    return edited(
      object,
      ignore.map((path) => ({ path: parsePath(path), value: undefined })),
    );
  }

  async #readChanges(): Promise<Change[]> {
    const changes: Change[] = [];
    for (const key of new Set(await this.server.changedKeys())) {
      const kind = this.#kinds.find(({ keyPrefix }) => keyPrefix !== "" && key.startsWith(`${keyPrefix}/`));
      if (backgroundKeys.test(key) || !key.startsWith("/registry/")) continue;
      if (kind === undefined) throw new Error(`${key} belongs to no resource`);
      if (backgroundKinds.has(kind.kind) && (kind.kind !== this.#subject?.kind || !key.includes("effects"))) continue;
      const [name = "", namespace = ""] = key.split("/").reverse();
      const path = pathOf({ kind, namespace }, name);
      const before = this.#objects.get(path);
      const after = await this.#read(path);
      // Upstream reports when its own repair of an IPAddress was faster than its cache.
      if (stringAt(after, "reportingComponent") === "ipallocator-repair-controller") continue;
      if (after === undefined) this.#objects.delete(path);
      else this.#objects.set(path, after);
      changes.push({ before, after });
    }
    return changes;
  }

  /** Waits for the end of a CRD's deletion, which a controller inside the API server completes. */
  async #read(path: string): Promise<JsonObject | undefined> {
    let object: JsonObject | undefined;
    await until(`the deletion of ${path}`, async () => {
      const { code, body, text } = await this.server.send({ method: "GET", path });
      object = code === 404 ? undefined : body;
      return !text.includes("customresourcecleanup");
    });
    return object;
  }

  /** A server may write the event after it has sent the response. */
  async #auditEvent(auditId: string): Promise<JsonObject> {
    let line: string | undefined;
    await until("an audit event", () => {
      const lines = (this.#auditLog + this.server.auditLines()).split("\n");
      this.#auditLog = lines.pop() ?? "";
      line = lines.find((each) => each.includes(auditId));
      return line !== undefined;
    });
    return JSON.parse(line ?? "") as JsonObject;
  }
}

function isSame(a: JsonObject, b: JsonObject): boolean {
  return nameOf(a) === nameOf(b) && stringAt(a, "metadata", "namespace") === stringAt(b, "metadata", "namespace");
}

type Change = { readonly before: JsonObject | undefined; readonly after: JsonObject | undefined };

export function requestOf({ method, path, body, contentType }: Step): UserRequest {
  if (body === undefined) return { method, path };
  const usual = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  return { method, path, contentType: contentType ?? usual, body: JSON.stringify(body) };
}
