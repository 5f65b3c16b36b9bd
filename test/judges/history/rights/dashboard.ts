// Runs the dashboard's operations in process for one caller, with random parameters.
import { utf8 } from "@keelson/base";
import type { HttpClient, HttpClientResponse } from "@keelson/ports";
import type { Order, Preview } from "../../../../services/dashboard/src/actions/actions.ts";
import { Api } from "../../../../services/dashboard/src/cluster/api.ts";
import type { Target } from "../../../../services/dashboard/src/cluster/kinds.ts";
import { User } from "../../../../services/dashboard/src/cluster/user.ts";
import type { Operation } from "../../../../services/dashboard/src/operation.ts";
import { operations, type Operations } from "../../../../services/dashboard/src/operations.ts";
import type { TestExchange } from "../../../../services/apiserver/src/testing/test-server.ts";
import type { Choices } from "./requests.ts";
import { idOf } from "./resources.ts";
import type { Caller, World } from "./world.ts";

/** `consequences` starts a process for each call. It gets only the responses to the caller's own requests. */
export type OperationName = Exclude<keyof Operations, "consequences">;

function target(some: Choices, wanted?: string): Target {
  const { resource, namespace, name } = some.target(wanted);
  return { resource: idOf(resource), namespace, name };
}

const at = (some: Choices) => ({ at: some.maybe(some.revision(), 0.4) });
const scope = (some: Choices) => ({ ...at(some), namespace: some.maybe(some.namespace(), 0.7) ?? "" });
const object = (some: Choices, resource?: string) => ({ ...at(some), target: target(some, resource) });
const spanMs = 7_200_000;

function action(some: Choices): Parameters<Operations["preview"]>[1] {
  return some.prng.pick<Parameters<Operations["preview"]>[1]>([
    { name: "undo", revision: some.prng.pick(some.activity.written).revision },
    { name: "restore", target: target(some), to: some.revision() },
    { name: "delete", target: target(some, some.maybe("deployments")) },
    { name: "drain", target: target(some, "nodes") },
    { name: "scale", target: target(some, "deployments"), replicas: 2 },
  ]);
}

/** A new operation does not compile until it is here. */
export const dashboardParameters: {
  readonly [Name in OperationName]: (some: Choices) => Parameters<Operations[Name]>[1];
} = {
  session: () => ({}),
  outages: () => ({}),
  clock: scope,
  revisionAt: (some) => ({ when: String(some.revision()) }),
  problems: (some) => ({ ...scope(some), target: some.maybe(target(some)) }),
  changes: (some) => ({
    ...scope(some),
    target: some.maybe(target(some)),
    by: "",
    isAll: some.prng.chance(0.5),
    limit: 10,
  }),
  change: (some) => ({ ...at(some), revision: some.revision() }),
  timeline: (some) => ({ ...scope(some), spanMs, target: some.maybe(target(some, "deployments")) }),
  list: (some) => ({ ...scope(some), resource: target(some).resource, filter: "", health: "", sort: "" }),
  search: (some) => ({ ...scope(some), text: "" }),
  object,
  blame: (some) => ({ ...object(some), hasStatus: true }),
  causes: object,
  events: (some) => object(some, "pods"),
  relatives: object,
  logs: (some) => ({
    ...scope(some),
    namespace: some.namespace(),
    target: some.maybe(target(some, "pods"), 0.5),
    container: "",
    search: "",
    before: "",
  }),
  usage: (some) => ({ ...object(some, "pods"), spanMs }),
  terminal: (some) => ({ target: target(some, "pods"), container: "app" }),
  controlPlane: () => ({}),
  clusterProblems: () => ({}),
  incidents: () => ({ spanMs }),
  editableYaml: (some) => ({ target: target(some) }),
  preview: action,
  // Only a change that leaves the generator's objects where they are.
  perform: (some) => ({
    request: { name: "restart", target: target(some, "deployments"), time: "2030-01-01T00:00:00Z" },
    previewId: "",
    acceptsLosses: false,
    reason: "",
  }),
};

export class Dashboard {
  readonly #user: User;

  constructor(world: World, caller: Caller) {
    const config = { servers: ["http://api.invalid"], ca: undefined, certificate: undefined, key: undefined };
    const load = () => ({ ...config, token: undefined, namespace: undefined });
    this.#user = new User(new ApiWithoutSockets(load, clientOf(world, caller)));
  }

  /** What the browser gets first: a result, a warning or an error. */
  async firstOutput(
    name: OperationName,
    parameters: object,
  ): Promise<{ readonly text: string; readonly isResult: boolean }> {
    if (name === "perform" && (parameters as Order).previewId === "") return this.#confirm(parameters as Order);
    const stop = new AbortController();
    const first = Promise.withResolvers<{ text: string; isResult: boolean }>();
    const warn = (error: unknown): void => first.resolve({ text: String(error), isResult: false });
    const emit = async (result: unknown): Promise<void> =>
      first.resolve({ text: JSON.stringify(result), isResult: true });
    const run = operations[name] as Operation<object, unknown, unknown>;
    const context = { user: this.#user, signal: stop.signal, emit, warn, onInput: () => undefined };
    void run(context, parameters).then(() => warn("it ended without a result"), warn);
    return first.promise.finally(() => stop.abort());
  }

  async #confirm(order: Order): ReturnType<Dashboard["firstOutput"]> {
    const shown = await this.firstOutput("preview", order.request);
    if (!shown.isResult) return shown;
    return this.firstOutput("perform", { ...order, previewId: (JSON.parse(shown.text) as Preview).id });
  }

  close(): void {
    this.#user.close();
  }
}

/** A terminal is the ordinary `exec` with the user's credentials, and needs a real connection. */
class ApiWithoutSockets extends Api {
  override webSocket(path: string): never {
    throw new Error(`there is no socket for ${path}`);
  }
}

function clientOf(world: World, user: Caller): HttpClient {
  return {
    origin: () => ({
      request: async ({ method, target: path, headers = {}, body }) =>
        responseOf(await world.send({ method, path, headers, body, user })),
      upgrade: () => Promise.reject(new Error("there is no socket")),
      close: () => undefined,
    }),
  };
}

/** A stream has what was written at once, and then stays silent until it is cancelled. */
function responseOf(exchange: TestExchange): HttpClientResponse {
  const cancelled = Promise.withResolvers<void>();
  async function* body(): AsyncIterable<Uint8Array> {
    yield utf8(exchange.text());
    if (!exchange.ended) await cancelled.promise;
  }
  const cancel = (): void => {
    exchange.disconnect();
    cancelled.resolve();
  };
  return { status: exchange.code, headers: exchange.headers, body: body(), cancel };
}
