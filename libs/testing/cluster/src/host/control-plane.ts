// The API server and controllers of a test cluster, with tags and reset. Operations run one at a time.
import { randomUUID } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";
import { createNodeHttpClient } from "@keelson/adapters/http";
import type { BaseWorld } from "@keelson/adapters/node";
import { AppError, messageOf, must } from "@keelson/base";
import { ApiTransport, type ClientConfig, hasStatus } from "@keelson/control";
import { HistoryClient } from "@keelson/history/client";
import { taggedRevision } from "@keelson/service-apiserver";
import { type ClusterAccess, type ResetResult, startTag } from "../contract.ts";
import { startApiServer, type StartedApiServer } from "./api-server.ts";
import { type Operations, withControlRoutes } from "./control-routes.ts";
import { type RunningControllers, startControllers } from "./controllers.ts";
import { adminName, createCredentials, type Credentials, type User } from "./credentials.ts";
import { waitMs } from "./limits.ts";
import { restoreRevision } from "./reset.ts";
import type { Settings } from "./settings.ts";
import { settle } from "./settle.ts";
import { TestStore } from "./test-store.ts";
import { waitFor } from "./wait.ts";

export type ControlPlaneOptions = {
  readonly settings: Settings;
  readonly directory: string;
  /** Removes the cluster. */
  readonly stop: () => void;
};

export type Started = Pick<ClusterAccess, "server" | "ca" | "token"> & { readonly warnings: readonly string[] };

export class ControlPlane {
  readonly #world: BaseWorld;
  readonly #options: ControlPlaneOptions;
  readonly #credentials: Credentials;
  readonly #store: TestStore;
  #server: StartedApiServer | undefined;
  #controllers: RunningControllers | undefined;
  #lastOperation: Promise<unknown> = Promise.resolve();
  #lastReset: ResetResult = { revision: 0, writes: 0 };

  constructor(world: BaseWorld, options: ControlPlaneOptions) {
    this.#world = world;
    this.#options = options;
    this.#credentials = createCredentials(options.directory);
    this.#store = new TestStore(world.clock);
  }

  async start(): Promise<Started> {
    const { settings } = this.#options;
    const token = this.#credentials.tokenOf("admin");
    this.#server = await startApiServer(this.#world, {
      credentials: this.#credentials,
      store: this.#store,
      args: settings.apiserverArgs,
      wrap: (handler) => withControlRoutes(handler, this.#operations(), token),
    });
    const { url, cache, warnings } = this.#server;
    this.#startControllers();
    await waitFor(() => this.#controllers?.notReady() ?? []);
    await settle(cache, settings.controllers ? settings.nodes : undefined);
    this.#lastReset = { ...(await this.#tag(startTag)), writes: 0 };
    return { server: url, ca: this.#credentials.ca, token, warnings };
  }

  get #started(): StartedApiServer {
    return must(this.#server, "the API server has started");
  }

  #operations(): Operations {
    return {
      tag: (name = "") => this.#inTurn(() => this.#tag(name)),
      reset: (name = startTag) => this.#inTurn(() => this.#reset(name)),
      "last-reset": () => this.#inTurn(async () => this.#lastReset),
      stop: async () => {
        this.#options.stop();
        return {};
      },
    };
  }

  #inTurn<Result>(operation: () => Promise<Result>): Promise<Result> {
    const result = this.#lastOperation.then(operation);
    this.#lastOperation = result.catch(() => undefined); // its caller gets the error
    return result;
  }

  async #tag(name: string): Promise<{ readonly revision: number }> {
    const headers = { "user-agent": "keelson-test-cluster" };
    const transport = { http: createNodeHttpClient(), clock: this.#world.clock, headers, timeoutMs: waitMs };
    const api = new ApiTransport(this.#clientConfig("admin"), transport);
    try {
      const { revision } = await new HistoryClient(api).call<{ revision: number }>("POST", "tags", {
        name,
        keepSecrets: true,
      });
      return { revision };
    } catch (error) {
      throw hasStatus(error, 400, 409, 413) ? new AppError("test-cluster.bad-request", messageOf(error)) : error;
    } finally {
      api.close();
    }
  }

  async #reset(name: string): Promise<ResetResult> {
    const revision = await taggedRevision(this.#store.client, name);
    if (revision === undefined)
      throw new AppError("test-cluster.bad-request", `there is no tag ${JSON.stringify(name)}`);
    const cause = {
      actor: adminName,
      command: "keelson test-cluster reset",
      why: `reset to the tag ${name}`,
      session: randomUUID(),
      at: this.#world.clock.wallMs(),
    };
    this.#controllers?.halt();
    this.#controllers = undefined;
    try {
      const options = { revision, cause, delivered: (at: number) => this.#delivered(at) };
      this.#lastReset = await this.#store.exclusively((store) => restoreRevision(store, options));
      return this.#lastReset;
    } finally {
      // After the response, which need not wait for them, and after any reset that is waiting already.
      this.#world.scope.run("controllers", async () => {
        await nextTurn();
        await this.#inTurn(async () => this.#startControllers());
      });
    }
  }

  async #delivered(revision: number): Promise<void> {
    if (!(await this.#started.cache.reached(revision, waitMs)))
      throw new AppError("test-cluster.failed", `the API server has not reached revision ${revision}`);
    await nextTurn();
  }

  #startControllers(): void {
    const { controllers, nodes } = this.#options.settings;
    if (!controllers || this.#controllers !== undefined) return;
    const apiOf = (user: User): ClientConfig => this.#clientConfig(user);
    this.#controllers = startControllers(this.#world, { nodes, rootCa: this.#credentials.ca, apiOf });
  }

  #clientConfig(user: User): ClientConfig {
    const { ca, tokenOf } = this.#credentials;
    const servers = [this.#started.url];
    return { servers, ca, token: tokenOf(user), certificate: undefined, key: undefined, namespace: undefined };
  }
}
