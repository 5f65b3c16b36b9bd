// A machine in memory on which test plug-ins serve Unix sockets, and on which kubelets are started and killed.
import { hash } from "node:crypto";
import { resources, type EventNote, type Node } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { createMemoryApi } from "@keelson/memory-api";
import type { FileTree, RpcClient, RpcRegistration, RpcServer } from "@keelson/ports";
import { RpcError, rpcStatus, unary } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createMemoryMachine, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { pluginregistration } from "@keelson/wire/external";
import { makeDirectories, parentOf } from "../src/volumes/directories.ts";

type Sockets = Map<string, { readonly id: string; readonly methods: readonly RpcRegistration[] }>;

export const root = "/var/lib/kubelet";
export const sha256 = (text: string): string => hash("sha256", text, "hex");

/** The rest of a `CsiWorld`, for a node on which no plug-in runs. */
export const withoutPlugins = {
  events: { record: () => undefined },
  rpc: directClient(new Map(), () => undefined),
  sha256,
  nodeName: "n1",
  node: () => undefined,
};

export async function pluginNode() {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const api = createMemoryApi(clock);
  const machine = createMemoryMachine();
  const sockets: Sockets = new Map();
  const events: EventNote[] = [];
  const crashes: unknown[] = [];
  let socketCount = 0;
  let node: Node | undefined;
  await api.create(resources.nodes, { metadata: { name: "n1" } });
  const files: FileTree = {
    ...machine.files,
    look: async (path, options) => {
      const [facts, socket] = [await machine.files.look(path, options), sockets.get(path)];
      return facts === undefined || socket === undefined ? facts : { ...facts, kind: "socket", socketId: socket.id };
    },
  };
  const serve = async (path: string, methods: readonly RpcRegistration[]): Promise<void> => {
    await makeDirectories(files, parentOf(path));
    await files.write(path, new Uint8Array(0), 0o600);
    sockets.set(path, { id: String(socketCount++), methods });
  };
  const unserve = async (path: string): Promise<void> => {
    sockets.delete(path);
    await files.remove(path);
  };
  const rpcServer: RpcServer = {
    listen: async ({ address }, methods) => {
      await serve(address.slice("unix:".length), methods);
      return { address, close: () => Promise.resolve() };
    },
  };
  /** Serves a registration socket, and returns what the kubelet tells it. */
  const announce = async (socket: string, info: Partial<pluginregistration.PluginInfo>): Promise<readonly string[]> => {
    const told: string[] = [];
    await serve(`${root}/plugins_registry/${socket}`, [
      unary(pluginregistration.Registration.GetInfo, () => Promise.resolve(info)),
      unary(pluginregistration.Registration.NotifyRegistrationStatus, ({ error, pluginRegistered }) => {
        told.push(pluginRegistered ? "registered" : error);
        return Promise.resolve({});
      }),
    ]);
    return told;
  };
  /** The dependencies of a new kubelet process. Once killed, it changes no file and makes no call. */
  const boot = () => {
    const scope = createScope("kubelet", { clock, onFailure: (_, error) => crashes.push(error) });
    const whileAlive = <T extends object>(port: T): T =>
      new Proxy(port, {
        get: (target, name) =>
          isKilled ? () => new Promise(() => undefined) : (Reflect.get(target, name) as () => unknown).bind(target),
      });
    let isKilled = false;
    const world = {
      client: whileAlive(api),
      files: whileAlive(files),
      programs: whileAlive(machine.programs),
      rpc: directClient(sockets, () => (isKilled ? new Promise(() => undefined) : undefined)),
      rpcServer,
      clock,
      scope,
      sha256,
      root,
      nodeName: "n1",
      node: () => node,
      events: { record: (note: EventNote) => void events.push(note) },
      logger: silentTelemetry.logger,
      prng: createPrng("kubelet"),
    };
    return { world, kill: () => void (isKilled = true) };
  };
  const readNode = async (): Promise<Node> => {
    const found = await api.get(resources.nodes, "n1");
    return (node = found.ok ? found.object : { metadata: {} });
  };
  await readNode();
  const rpc = directClient(sockets, () => undefined);
  return { ...machine, files, api, clock, events, crashes, rpc, announce, boot, readNode, serve, unserve };
}

/** Calls handlers directly, through the codecs. `gate` is awaited before each call. */
function directClient(sockets: Sockets, gate: () => Promise<void> | undefined): RpcClient {
  return {
    connect: (address) => {
      const closed = Promise.withResolvers<never>();
      closed.promise.catch(() => undefined);
      const handlerOf = async (path: string) => {
        await gate();
        const found = sockets.get(address.slice("unix:".length))?.methods.find(({ method }) => method.path === path);
        if (found === undefined) throw new RpcError(rpcStatus.unavailable, "connection refused");
        return found.handler as (...args: readonly unknown[]) => Promise<never>;
      };
      return {
        unary: async (method, request) => {
          const answer = (await handlerOf(method.path))(method.decodeRequest(method.encodeRequest(request)));
          return method.decodeResponse(method.encodeResponse(await Promise.race([answer, closed.promise])));
        },
        stream: (method) => {
          async function* responses() {
            const queue: never[] = [];
            let next = Promise.withResolvers<boolean>();
            const send = (message: never): void => next.resolve(queue.push(message) > 0);
            const ended = (await handlerOf(method.path))([], { send }).then(() => false);
            while (await Promise.race([next.promise, ended, closed.promise])) {
              next = Promise.withResolvers();
              for (const message of queue.splice(0)) yield method.decodeResponse(method.encodeResponse(message));
            }
          }
          const nothing = (): void => undefined;
          return {
            send: () => true,
            drained: () => Promise.resolve(),
            end: nothing,
            cancel: nothing,
            responses: responses(),
          };
        },
        close: () => closed.reject(new RpcError(rpcStatus.canceled, "the channel is closed")),
      };
    },
  };
}
