// The connection to one device plug-in, and its current list of devices.
import type { Init } from "@keelson/base";
import type { Clock, Logger, RpcChannel, RpcClient, RpcMethod, Scope } from "@keelson/ports";
import { deviceplugin } from "@keelson/wire/external";
import { failureText } from "../plugins/plugin-registry.ts";
import { callTimeoutMs, pluginGraceMs, reconnectMs } from "./limits.ts";

export type DevicePluginWorld = {
  readonly rpc: RpcClient;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The devices or their health have changed. */
  readonly onChange: () => void;
};

export class DevicePlugin {
  readonly #world: DevicePluginWorld;
  readonly #channel: RpcChannel;
  #isClosed = false;
  /** Undefined while the plug-in is not connected. */
  options: deviceplugin.DevicePluginOptions | undefined;
  /** Whether each device is healthy, by ID. Undefined until the first list has arrived. */
  devices: ReadonlyMap<string, boolean> | undefined;

  constructor(world: DevicePluginWorld, address: string) {
    this.#world = world;
    this.#channel = world.rpc.connect(address, undefined);
  }

  healthy(): readonly string[] {
    if (this.options === undefined) return [];
    return [...(this.devices ?? [])].flatMap(([id, isHealthy]) => (isHealthy ? id : []));
  }

  call<Request, Response>(method: RpcMethod<Request, Response>, request: Init<Request>): Promise<Response> {
    return this.#channel.unary(method, request, { timeoutMs: callTimeoutMs });
  }

  close(): void {
    this.#isClosed = true;
    this.#channel.close();
  }

  /** Follows the devices until the plug-in is closed, or has been gone for the grace period. */
  async follow(scope: Scope): Promise<void> {
    const { clock, logger, onChange } = this.#world;
    const forget = scope.onStop(() => this.close());
    for (let lostMs = clock.monoMs(); !this.#isClosed && clock.monoMs() - lostMs < pluginGraceMs;) {
      const reason = await this.#watch().then(() => "it ended the stream", failureText);
      if (this.#isClosed) break;
      if (this.options !== undefined) {
        logger.log("warn", "lost a device plug-in", { reason });
        lostMs = clock.monoMs();
        this.options = undefined;
        onChange();
      }
      await scope.sleep(reconnectMs);
    }
    forget();
    this.close();
  }

  async #watch(): Promise<void> {
    const options = await this.call(deviceplugin.DevicePlugin.GetDevicePluginOptions, {});
    const stream = this.#channel.stream(deviceplugin.DevicePlugin.ListAndWatch);
    stream.send({});
    stream.end();
    for await (const { devices } of stream.responses) {
      this.options = options;
      this.devices = new Map(devices.map(({ ID, health }) => [ID, health === "Healthy"]));
      this.#world.onChange();
    }
  }
}
