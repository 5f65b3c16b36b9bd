// Serves Gateways: keeps this instance's sockets in line with the model, and makes the writes that `plan` returns.
// This module and all that it imports are loaded only once Gateway API's CRDs exist.
import { type EndpointSlice, formatTime, keyOf, resources, splitKey } from "@keelson/api";
import type { Prng } from "@keelson/base";
import {
  type ApiClient,
  createInformers,
  type EventRecorder,
  execute,
  type Informer,
  runReconciler,
} from "@keelson/control";
import type { Clock, HttpRelay, Logger, OwnedScope, Scope } from "@keelson/ports";
import { untilStopped } from "@keelson/process";
import { gatewayPauseMs, gatewayWritesMax, statusRetryMs, withdrawTimeoutMs } from "../limits.ts";
import { notFound, type RequestProxy } from "../request-proxy.ts";
import { byService } from "../routes/endpoints.ts";
import { controllerName, type Gateway, gatewayClasses, gatewayGroup } from "./api.ts";
import { ClusterState, type StateWorld } from "./cluster-state.ts";
import { type Instance, instanceId, instanceOfSlice, serviceKey } from "./exposure.ts";
import { type GatewayPort, portsOf } from "./model.ts";
import { plan, type Write } from "./plan.ts";
import { SharedPorts } from "./shared-ports.ts";
import { Sockets, type SocketsOptions, type SocketSpec } from "./sockets.ts";

export type GatewayWorld = StateWorld & {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly recorder: EventRecorder;
  readonly relay: HttpRelay;
  readonly proxy: Pick<RequestProxy, "serve">;
  readonly slices: Informer<EndpointSlice>;
};

export type GatewayOptions = SocketsOptions & {
  readonly className: string;
  /** As published in the Service `ingress`. */
  readonly address: string;
  readonly httpPort: number;
  readonly nodeName: string | undefined;
  readonly floatingIp: string | undefined;
};

const component = "keelson-ingress";

export class GatewayController {
  readonly sharedPorts: SharedPorts;
  readonly #world: GatewayWorld;
  readonly #className: string;
  readonly #instance: Instance;
  readonly #scope: OwnedScope;
  readonly #writing: OwnedScope;
  readonly #state: ClusterState;
  readonly #sockets: Sockets;
  #hasClass = false;

  constructor(world: GatewayWorld, options: GatewayOptions, parent: Scope) {
    const { address, httpPort, nodeName } = options;
    this.#world = world;
    this.#className = options.className;
    this.#instance = { id: instanceId(address, httpPort), address, nodeName };
    this.#scope = parent.child("gateways");
    this.#writing = this.#scope.child("writes");
    this.#sockets = new Sockets(world.relay, options);
    const { client, clock, prng, logger } = world;
    const informers = createInformers({ client, clock, prng, logger });
    this.#state = new ClusterState(world, informers);
    this.sharedPorts = new SharedPorts({ ...world, state: this.#state }, options.floatingIp);
    const enqueue = runReconciler(world, this.#writing, {
      name: "gateway",
      backoff: { baseMs: statusRetryMs, maxMs: statusRetryMs },
      reconcile: async () => {
        const isDone = await this.#reconcile(this.#writing);
        // The informers catch up with the writes meanwhile, and instances that disagree cause no tight loop.
        await this.#writing.sleep(gatewayPauseMs);
        return isDone ? undefined : statusRetryMs;
      },
    });
    let isSynced = false;
    const wake = (): void => (isSynced ? enqueue("all") : undefined);
    this.#follow(wake);
    informers.start(this.#scope);
    this.#writing.run("sync", async (scope) => {
      await untilStopped(scope, informers.synced());
      isSynced = true;
      wake();
    });
  }

  /** Removes this instance from every Gateway's Service. Its sockets and routes stay until `close`. */
  async withdraw(): Promise<void> {
    const { client, slices } = this.#world;
    await this.#writing.stop();
    const own = slices.list().filter((slice) => instanceOfSlice(slice) === this.#instance.id);
    // A slice that stays is deleted by the other instances, or reused by the next start.
    await Promise.allSettled(
      own.map((slice) => client.delete(resources.endpointslices, keyOf(slice), { timeoutMs: withdrawTimeoutMs })),
    );
  }

  async close(): Promise<void> {
    await this.#writing.stop();
    await this.#sockets.close();
    await this.#scope.stop();
  }

  #follow(wake: () => void): void {
    const { services, slices } = this.#world;
    const scope = this.#scope;
    this.#state.follow(scope, wake);
    scope.onStop(
      services.onChange(({ key }) => {
        // Every name that `serviceKey` returns has this word.
        if (key.includes("gateway")) wake();
      }),
    );
    scope.onStop(
      slices.onChange(({ object, previous }) => {
        const manager = (object ?? previous)?.metadata.labels?.["endpointslice.kubernetes.io/managed-by"];
        if (manager?.includes("keelson") === true) wake();
      }),
    );
  }

  /** False if something has to be tried again. */
  async #reconcile(scope: Scope): Promise<boolean> {
    const { clock, services, slices } = this.#world;
    const spec = { controllerName };
    const gatewayClass = {
      apiVersion: `${gatewayGroup}/v1`,
      kind: "GatewayClass",
      metadata: { name: this.#className },
      spec,
    };
    this.#hasClass ||= await this.#write({
      action: { verb: "create", type: gatewayClasses, object: gatewayClass },
      why: "the ingress controller provides this class",
    });
    let isDone = (await this.#updateSockets()) && this.#hasClass;
    const writes = plan({
      state: this.#state,
      services,
      slices,
      instance: this.#instance,
      targetOf: (gateway, port) => this.#sockets.portOf(socketId(gateway, port)),
      now: formatTime(clock.wallMs()),
    });
    for (let at = 0; at < writes.length && !scope.stopped; at += gatewayWritesMax) {
      const results = await Promise.all(writes.slice(at, at + gatewayWritesMax).map((write) => this.#write(write)));
      isDone &&= results.every(Boolean);
    }
    return isDone;
  }

  /** False if a socket found no free port. */
  async #updateSockets(): Promise<boolean> {
    const ports = [...this.#state.model.gateways.values()].flatMap((model) =>
      portsOf(model).map((port) => ({ gateway: model.gateway, port, id: socketId(model.gateway, port) })),
    );
    await this.#sockets.update(
      new Map(ports.map(({ gateway, port, id }) => [id, this.#socketSpec(gateway, port)])),
      this.#scope,
    );
    const closed = ports.filter(({ id }) => this.#sockets.portOf(id) === undefined);
    for (const { gateway, port } of closed)
      this.#warn(
        gateway,
        "NoFreePort",
        `${this.#instance.address} has no free port in --gateway-port-range for port ${port.port}`,
      );
    return closed.length === 0;
  }

  #socketSpec(gateway: Gateway, { name, scheme }: GatewayPort): SocketSpec {
    const { proxy, prng, slices } = this.#world;
    const [state, key] = [this.#state, keyOf(gateway)];
    const own = slices.by(byService, serviceKey(gateway)).find((slice) => instanceOfSlice(slice) === this.#instance.id);
    return {
      serve: (exchange) =>
        proxy.serve(exchange, scheme, (request) => state.router(key, name)?.route(request, prng.float()) ?? notFound),
      certificateFor:
        scheme === "http" ? undefined : (serverName) => state.router(key, name)?.certificateFor(serverName),
      previousPort: own?.ports?.find((port) => port.name === name)?.port,
    };
  }

  /** True if it succeeded, or lost a race: then the informers bring the change, and with it the next pass. */
  async #write({ action, why, source, gateway }: Write): Promise<boolean> {
    const { client, recorder, logger } = this.#world;
    const parentRevision = source && Number(source.metadata?.resourceVersion);
    const result = await execute({ client, recorder, component }, action, { why, parentRevision });
    if (result.kind === "done") return true;
    const { kind } = action.type;
    const key = action.verb === "create" ? keyOf(action.object) : action.key;
    if (result.kind === "lost") {
      logger.log("warn", "a write got no response", { kind, key, reason: result.error.message });
      return false;
    }
    const { code, message } = result.failure;
    if (code === 409 || (code === 404 && action.verb !== "create")) return true;
    if (gateway === undefined) logger.log("warn", "a write was rejected", { kind, key, reason: message });
    else this.#warn(gateway, "FailedToExpose", `failed to ${action.verb} ${kind} ${splitKey(key).name}: ${message}`);
    return false;
  }

  #warn({ metadata }: Gateway, reason: string, message: string): void {
    const { namespace, name = "", uid, resourceVersion } = metadata;
    const subject = { apiVersion: `${gatewayGroup}/v1`, kind: "Gateway", namespace, name, uid, resourceVersion };
    this.#world.recorder.record({ subject, type: "Warning", reason, message }, component);
  }
}

function socketId(gateway: Gateway, { name }: GatewayPort): string {
  return `${keyOf(gateway)} ${name}`;
}
