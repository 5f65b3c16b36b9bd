// Plug-in registration. A driver puts a socket into `plugins_registry/`; the registry asks it what it is, passes it to the
// handler of its type, and tells it the result. A socket that disappears deregisters the driver. Several sockets may name one
// driver, as during a rolling update: the newest is used, and the one before it takes over when that goes.
import { AppError, nextBackoffMs } from "@keelson/base";
import { RpcError, type FileTree, type Logger, type RpcClient, type Scope } from "@keelson/ports";
import { pluginregistration } from "@keelson/wire/external";
import { describeFailure } from "../cri/rpc-errors.ts";
import { makeDirectories } from "../volumes/directories.ts";
import { registrationRetryMaxMs, registrationTimeoutMs, registryDepthMax, registryPollMs } from "./limits.ts";

export type Plugin = {
  readonly name: string;
  /** The address of the driver's own services, for `RpcClient.connect`. */
  readonly address: string;
  readonly versions: readonly string[];
};

/** Calls for one plug-in name never overlap. */
export interface PluginHandler {
  /** Starts using the plug-in, in place of any of the same name. Throws AppError or RpcError to reject it; it is retried. */
  register(plugin: Plugin): Promise<void>;
  /** The last socket of this name is gone. */
  deregister(name: string): Promise<void>;
}

export type PluginRegistryWorld = {
  readonly files: FileTree;
  readonly rpc: RpcClient;
  readonly logger: Logger;
  /** `--root-dir`. */
  readonly root: string;
  /** By plug-in type, such as `CSIPlugin`. */
  readonly handlers: ReadonlyMap<string, PluginHandler>;
};

type Socket = {
  readonly path: string;
  /** Differs when the socket was removed and created again between two scans. */
  readonly id: string | undefined;
  isGone: boolean;
  registered?: { readonly key: string; readonly handler: PluginHandler; readonly plugin: Plugin };
};

export class PluginRegistry {
  readonly #world: PluginRegistryWorld;
  readonly #sockets = new Map<string, Socket>();
  /** By type and name: the registered sockets, oldest first, and the handler's last call. */
  readonly #drivers = new Map<string, { sockets: readonly Socket[]; lastCall: Promise<unknown> }>();

  constructor(world: PluginRegistryWorld) {
    this.#world = world;
  }

  async follow(scope: Scope): Promise<void> {
    const { files, logger, root } = this.#world;
    for (let failures = 0; !scope.stopped; await scope.sleep(registryPollMs)) {
      try {
        // Drivers mount these with `type: Directory`.
        for (const name of ["plugins", "plugins_registry"]) await makeDirectories(files, `${root}/${name}`);
        this.#reconcile(await findSockets(files, `${root}/plugins_registry`, registryDepthMax), scope);
        failures = 0;
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        if (failures++ === 0) logger.log("warn", "failed to scan for plug-ins", { reason: error.message });
      }
    }
  }

  #reconcile(found: readonly Socket[], scope: Scope): void {
    for (const socket of this.#sockets.values()) {
      if (found.some(({ path, id }) => path === socket.path && id === socket.id)) continue;
      this.#sockets.delete(socket.path);
      socket.isGone = true;
      scope.run("deregister plug-in", () => this.#deregister(socket));
    }
    for (const socket of found.filter(({ path }) => !this.#sockets.has(path))) {
      this.#sockets.set(socket.path, socket);
      scope.run("register plug-in", () => this.#keepTrying(socket, scope));
    }
  }

  async #keepTrying(socket: Socket, scope: Scope): Promise<void> {
    let reported: string | undefined;
    for (let pauseMs = registryPollMs; !scope.stopped && !socket.isGone;) {
      const problem = await this.#handshake(socket, scope);
      if (problem === undefined || scope.stopped) return;
      if (problem !== reported)
        this.#world.logger.log("warn", "failed to register a plug-in", { socket: socket.path, reason: problem });
      reported = problem;
      await scope.sleep(pauseMs);
      pauseMs = nextBackoffMs(pauseMs, registryPollMs, registrationRetryMaxMs);
    }
  }

  /** Returns what went wrong, if anything. */
  async #handshake(socket: Socket, scope: Scope): Promise<string | undefined> {
    const { GetInfo, NotifyRegistrationStatus } = pluginregistration.Registration;
    const channel = this.#world.rpc.connect(`unix:${socket.path}`, undefined);
    const forget = scope.onStop(() => channel.close());
    const options = { timeoutMs: registrationTimeoutMs };
    try {
      const info = await channel.unary(GetInfo, {}, options);
      const problem = await this.#register(socket, info).then(() => undefined, failureText);
      const status = { pluginRegistered: problem === undefined, error: problem ?? "" };
      const unheard = await channel.unary(NotifyRegistrationStatus, status, options).then(() => undefined, failureText);
      return problem ?? unheard;
    } catch (error) {
      return failureText(error);
    } finally {
      forget();
      channel.close();
    }
  }

  async #register(socket: Socket, info: pluginregistration.PluginInfo): Promise<void> {
    const { type, name, endpoint, supportedVersions: versions } = info;
    const handler = this.#world.handlers.get(type);
    if (handler === undefined) throw new AppError("kubelet.plugin", `no handler registered for plugin type: ${type}`);
    const path = endpoint === "" ? socket.path : endpoint.replace(/^unix:(\/\/)?/, "");
    if (name === "" || !path.startsWith("/"))
      throw new AppError("kubelet.plugin", "a plug-in needs a name, and an endpoint that is an absolute path");
    if (socket.isGone || socket.registered !== undefined) return;
    const [key, plugin] = [`${type}/${name}`, { name, address: `unix:${path}`, versions }];
    socket.registered = { key, handler, plugin };
    await this.#inTurn(key, async (sockets) => {
      try {
        await handler.register(plugin);
      } catch (error) {
        delete socket.registered;
        throw error;
      }
      this.#world.logger.log("info", "plug-in registered", { type, name });
      return [...sockets, socket];
    });
  }

  async #deregister(socket: Socket): Promise<void> {
    if (socket.registered === undefined) return;
    const { key, handler, plugin } = socket.registered;
    const warn = (error: unknown): void =>
      this.#world.logger.log("warn", "failed to deregister a plug-in", {
        name: plugin.name,
        reason: failureText(error),
      });
    await this.#inTurn(key, async (sockets) => {
      const rest = sockets.filter((other) => other !== socket);
      const previous = rest.at(-1)?.registered?.plugin;
      if (sockets.at(-1) === socket)
        await (previous === undefined ? handler.deregister(plugin.name) : handler.register(previous)).catch(warn);
      return rest;
    });
  }

  /** Runs `change` after the earlier ones for this driver. It returns the driver's sockets. */
  async #inTurn(key: string, change: (sockets: readonly Socket[]) => Promise<readonly Socket[]>): Promise<void> {
    const driver = this.#drivers.get(key) ?? { sockets: [], lastCall: Promise.resolve() };
    this.#drivers.set(key, driver);
    const call = driver.lastCall.then(async () => {
      driver.sockets = await change(driver.sockets);
    });
    driver.lastCall = Promise.allSettled([call]);
    await call;
  }
}

async function findSockets(files: FileTree, directory: string, depth: number): Promise<readonly Socket[]> {
  const found: Socket[] = [];
  for (const name of await files.list(directory)) {
    const path = `${directory}/${name}`;
    const facts = name.startsWith(".") ? undefined : await files.look(path);
    if (facts?.kind === "socket") found.push({ path, id: facts.socketId, isGone: false });
    else if (facts?.kind === "directory" && depth > 1) found.push(...(await findSockets(files, path, depth - 1)));
  }
  return found;
}

/** The message of a failed call to a plug-in or the API. Programming errors are thrown again. */
export function failureText(error: unknown): string {
  if (error instanceof AppError || error instanceof RpcError) return describeFailure(error);
  throw error;
}
