// Runs the cases of one kind against one server. For each base: the creates, then the base is stored, then the updates.
// Most cases are dry runs. The others are written, read back and undone.
import { setTimeout as sleep } from "node:timers/promises";
import { formatApiVersion, isStored, type JsonObject } from "@keelson/api";
import { type Case, hashOf, rootTypeOf } from "./cases.ts";
import { define, tighten } from "./custom-resources.ts";
import { edited } from "./edits.ts";
import { type Fixture, kindOf } from "./fixtures.ts";
import { type Outcome, outcomeOf } from "./outcome.ts";
import { nameIn, pathOf, type Request, requestOf, type Response, type Send, type Target } from "./requests.ts";

export type RunOptions = {
  readonly isUpstream: boolean;
  /** Selects cases by their full name, `base: case`. */
  readonly isWanted: (name: string) => boolean;
  readonly onExchange?: ((name: string, request: Request, response: Response) => void) | undefined;
};

const realWriteEvery = 25;
const dryRunsAtOnce = 4;
const attemptsMax = 200;
const retryMs = 50;

/** The outcomes by the full name of each case. */
export async function runKind(
  send: Send,
  { fixture, cases }: { readonly fixture: Fixture; readonly cases: ReadonlyMap<string, readonly Case[]> },
  options: RunOptions,
): Promise<Map<string, Outcome>> {
  const version = (options.isUpstream ? fixture.upstreamVersion : undefined) ?? fixture.served.version;
  const namespace = `parity-${fixture.name.toLowerCase().replaceAll(".", "-")}`;
  const target = { kind: { ...fixture.served, version }, namespace };
  const needs = [{ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } }, ...(fixture.needs ?? [])];
  // Keelson starts with a default StorageClass, and upstream with none.
  await send({ method: "DELETE", path: "/apis/storage.k8s.io/v1/storageclasses/local-path" });
  for (const need of needs) {
    const { code, body } = await send(jsonRequest("POST", pathOf({ kind: kindOf(need), namespace }), need));
    if (code !== 201) throw new Error(`${fixture.name} needs ${nameIn(need)}: ${JSON.stringify(body)}`);
  }
  if (fixture.version !== undefined) await define(send, target, fixture.version);
  const outcomes = new Map<string, Outcome>();
  for (const [name, list] of cases) {
    const wanted = list.filter((each) => options.isWanted(`${name}: ${each.name}`));
    await new BaseRun({ send, target, fixture, name, options, outcomes }).run(wanted).catch((error: unknown) => {
      // The report lists the remaining cases of the base as not run.
      process.stderr.write(`${fixture.name} ${name}: ${String(error)}\n`);
    });
  }
  for (const need of needs.slice(1)) await remove(send, { kind: kindOf(need), namespace }, nameIn(need));
  return outcomes;
}

type BaseContext = {
  readonly send: Send;
  readonly target: Target;
  readonly fixture: Fixture;
  readonly name: string;
  readonly options: RunOptions;
  readonly outcomes: Map<string, Outcome>;
};

/** The two cases that every base has: its creation, and the write of its status. */
export const baseCases = {
  create: { name: "create", operation: "create", edits: [] },
  status: { name: "status", operation: "status", edits: [] },
} as const satisfies Record<string, Case>;

class BaseRun {
  readonly #context: BaseContext;
  readonly #withStatus: JsonObject;
  readonly #base: JsonObject;
  #stored: JsonObject = {};

  constructor(context: BaseContext) {
    const { fixture, name, target } = context;
    const object = { apiVersion: formatApiVersion(target.kind), kind: fixture.kind, ...fixture.bases[name]?.object };
    const isNamed = !isStored(target.kind) || nameIn(object) !== undefined;
    this.#context = context;
    this.#withStatus = isNamed ? object : edited(object, [{ path: ["metadata", "name"], value: name }]);
    this.#base = edited(this.#withStatus, [{ path: ["status"], value: undefined }]);
  }

  async run(cases: readonly Case[]): Promise<void> {
    const { send, target } = this.#context;
    const [creates, updates] = split(cases, ({ operation }) => operation === "create");
    const created = await this.#exchange(baseCases.create, { before: this.#base, isDryRun: true });
    // The rejection of a base is its only outcome, and the report lists its cases as not run.
    if (created.code >= 300) return;
    await this.#runAll(creates, { before: () => created.body, undo: (name) => remove(send, target, name) });
    if (!isStored(target.kind)) return;
    await this.#store();
    const { tightened } = this.#context.fixture;
    if (tightened !== undefined) await tighten(send, target, { version: tightened, base: this.#base });
    const undo = async (name: string): Promise<void> => {
      await remove(send, target, name);
      await this.#store();
    };
    await this.#runAll(updates, { before: () => this.#stored, undo });
    await remove(send, target, nameIn(this.#base));
  }

  async #runAll(cases: readonly Case[], how: { before: () => JsonObject; undo: (name: string) => Promise<void> }) {
    const { target, fixture } = this.#context;
    // A base that the definition has come to reject cannot be stored again.
    const canUndo = isStored(target.kind) && fixture.tightened === undefined;
    const [real, dry] = split(cases, (each) => isRealWrite(each) && canUndo);
    const queue = dry.values();
    const work = async (): Promise<void> => {
      for (const each of queue) await this.#exchange(each, { before: how.before(), isDryRun: true });
    };
    await Promise.all(Array.from({ length: dryRunsAtOnce }, work));
    for (const each of real) {
      const { code, body } = await this.#exchange(each, { before: how.before(), isDryRun: false });
      if (code < 300) await how.undo(nameIn(body));
    }
  }

  async #store(): Promise<void> {
    const { send, target, name } = this.#context;
    const created = await send(jsonRequest("POST", `${pathOf(target)}?fieldManager=create`, this.#base));
    if (created.code !== 201) throw new Error(`the base ${name} is not stored: ${JSON.stringify(created.body)}`);
    this.#stored = created.body;
    const { status } = this.#withStatus;
    if (status === undefined) return;
    const each = { ...baseCases.status, edits: [{ path: ["status"], value: status }] };
    const { code, body } = await this.#exchange(each, { before: this.#stored, isDryRun: false });
    if (code < 300) this.#stored = body;
  }

  async #exchange(each: Case, { before, isDryRun }: { before: JsonObject; isDryRun: boolean }): Promise<Response> {
    const { send, target, fixture, options, outcomes } = this.#context;
    const base = each.operation === "status" ? this.#withStatus : this.#base;
    const requestNow = (): Request =>
      requestOf(each, target, { base, stored: each.operation === "create" ? base : this.#stored, isDryRun });
    let request = requestNow();
    let response = await send(request);
    // A controller inside the API server may have written the object since it was read.
    for (let attempt = 0; attempt < 3 && response.code === 409 && fixture.ignore !== undefined; attempt++) {
      this.#stored = (await send({ method: "GET", path: pathOf(target, nameIn(base)) })).body;
      request = requestNow();
      response = await send(request);
    }
    if (!isDryRun && response.code < 300) {
      const { body } = await send({ method: "GET", path: pathOf(target, nameIn(response.body)) });
      response = { ...response, body };
    }
    const name = `${this.#context.name}: ${each.name}`;
    const type = rootTypeOf(target.kind);
    const expectation = {
      type,
      before,
      edits: each.edits,
      ignore: fixture.ignore ?? [],
      written: edited(base, each.edits),
    };
    options.onExchange?.(name, request, response);
    outcomes.set(name, outcomeOf(response, expectation));
    return response;
  }
}

export function isRealWrite({ name, edits }: Case): boolean {
  return hashOf(`real ${name}`) % realWriteEvery === 0 && edits.every(({ path }) => path[0] !== "metadata");
}

/** Deletes an object, and removes its finalizers because no controller does. */
export async function remove(send: Send, target: Target, name: string): Promise<void> {
  const path = pathOf(target, name);
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    await send({ method: "DELETE", path: `${path}?gracePeriodSeconds=0&propagationPolicy=Background` });
    const { code, body } = await send({ method: "GET", path });
    if (code === 404) return;
    if (target.kind.kind === "Namespace") await send(jsonRequest("PUT", `${path}/finalize`, { ...body, spec: {} }));
    const patch = jsonRequest("PATCH", path, { metadata: { finalizers: null } });
    await send({ ...patch, contentType: "application/merge-patch+json" });
    if (attempt > 0) await sleep(retryMs);
  }
  throw new Error(`${path} is not deleted`);
}

function jsonRequest(method: string, path: string, body: JsonObject): Request {
  return { method, path, contentType: "application/json", body: JSON.stringify(body) };
}

function split<T>(items: readonly T[], isFirst: (item: T) => boolean): [T[], T[]] {
  return [items.filter(isFirst), items.filter((item) => !isFirst(item))];
}
