// The DRA drivers that are registered on this node, and the calls to them. The ResourceSlices of a driver that stays
// away are deleted, so that the scheduler stops allocating its devices.
import { keyOf, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import type { Logger, RpcChannel, RpcClient, Scope } from "@keelson/ports";
import { dra } from "@keelson/wire/external";
import { failureText, type Plugin, type PluginHandler } from "../plugins/plugin-registry.ts";
import { driverTimeoutMs, sliceRemovalDelayMs } from "./limits.ts";

export type DriversWorld = {
  readonly client: ApiClient;
  readonly logger: Logger;
  readonly nodeName: string;
  readonly rpc: RpcClient;
  readonly scope: Scope;
};

const service = "v1.DRAPlugin";
const options = { timeoutMs: driverTimeoutMs };

export class DraDrivers implements PluginHandler {
  readonly #world: DriversWorld;
  readonly #channels = new Map<string, RpcChannel>();

  constructor(world: DriversWorld) {
    this.#world = world;
    world.scope.onStop(() => this.#channels.forEach((channel) => channel.close()));
  }

  async register({ name, address, versions }: Plugin): Promise<void> {
    if (!versions.includes(service))
      throw new AppError("kubelet.plugin", `the driver must support ${service}, and has only ${versions.join(", ")}`);
    this.#channels.get(name)?.close();
    this.#channels.set(name, this.#world.rpc.connect(address, undefined));
  }

  async deregister(name: string): Promise<void> {
    this.#channels.get(name)?.close();
    this.#channels.delete(name);
    this.#world.scope.run("remove resource slices", async (scope) => {
      for (let isDone = false; !isDone;) {
        await scope.sleep(sliceRemovalDelayMs);
        isDone = scope.stopped || this.#channels.has(name) || (await this.#removeSlices(name));
      }
    });
  }

  /** Throws AppError `kubelet.plugin`. */
  async prepare(driver: string, claim: dra.Claim): Promise<readonly dra.Device[]> {
    const call = (channel: RpcChannel) =>
      channel.unary(dra.DRAPlugin.NodePrepareResources, { claims: [claim] }, options);
    return (await this.#call(driver, claim, call)).devices;
  }

  /** Throws AppError `kubelet.plugin`. */
  async unprepare(driver: string, claim: dra.Claim): Promise<void> {
    await this.#call(driver, claim, (channel) =>
      channel.unary(dra.DRAPlugin.NodeUnprepareResources, { claims: [claim] }, options),
    );
  }

  async #call<Result extends { readonly error: string }>(
    driver: string,
    { namespace, name, uid }: dra.Claim,
    call: (channel: RpcChannel) => Promise<{ readonly claims: Readonly<Record<string, Result>> }>,
  ): Promise<Result> {
    const failure = (what: string): AppError =>
      new AppError("kubelet.plugin", `DRA driver ${driver}, ResourceClaim ${namespace}/${name}: ${what}`);
    const channel = this.#channels.get(driver);
    if (channel === undefined) throw failure("the driver is not registered");
    const response = await call(channel).catch((error: unknown) => Promise.reject(failure(failureText(error))));
    const result = response.claims[uid];
    if (result === undefined || result.error !== "") throw failure(result?.error ?? "the response omits the claim");
    return result;
  }

  async #removeSlices(driver: string): Promise<boolean> {
    const { client, logger, nodeName } = this.#world;
    const fieldSelector = `spec.nodeName=${nodeName},spec.driver=${driver}`;
    try {
      const listed = await client.list(resources.resourceslices, { fieldSelector });
      if (!listed.ok) throw new AppError("kubelet.plugin", listed.status.message);
      for (const slice of listed.object.items) {
        const deleted = await client.delete(resources.resourceslices, keyOf(slice), { uid: slice.metadata.uid });
        if (!deleted.ok && deleted.status.code !== 404) throw new AppError("kubelet.plugin", deleted.status.message);
      }
      return true;
    } catch (error) {
      logger.log("warn", "failed to remove a driver's resource slices", { driver, reason: failureText(error) });
      return false;
    }
  }
}
