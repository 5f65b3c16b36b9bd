// Starts the API server of a test cluster on a free loopback port.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { createNodeHttpServer } from "@keelson/adapters/http";
import type { BaseWorld } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import type { HttpHandler, HttpServer } from "@keelson/ports";
import { type LocalStore, parseApiserverConfig, type WatchCache } from "@keelson/service-apiserver";
import { createNodeApiserver } from "@keelson/service-apiserver/node";
import type { Credentials } from "./credentials.ts";
import { waitFor } from "./wait.ts";

export type ApiServerOptions = {
  readonly credentials: Credentials;
  readonly store: LocalStore;
  readonly args: readonly string[];
  readonly wrap: (handler: HttpHandler) => HttpHandler;
};

export type StartedApiServer = {
  readonly url: string;
  readonly cache: WatchCache;
  /** About its flags. */
  readonly warnings: readonly string[];
};

/** Throws AppError `cli.usage` for a bad flag. */
export async function startApiServer(world: BaseWorld, options: ApiServerOptions): Promise<StartedApiServer> {
  // The configuration needs the port's number, so it is held from now until the API server listens.
  const placeholder = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(placeholder, "listening");
  const { port } = placeholder.address() as AddressInfo;
  const httpServer: HttpServer = {
    listen: (listening, handler) => {
      if (placeholder.listening) placeholder.close();
      return createNodeHttpServer().listen(listening, options.wrap(handler));
    },
  };
  const isGiven = (flag: RegExp): boolean => options.args.some((argument) => flag.test(argument));
  const parsed = parseApiserverConfig(
    [
      "--etcd-servers=none",
      // A reset reads the revision of its tag, and a saved history may start at any revision.
      "--etcd-compaction-interval=0",
      "--bind-address=127.0.0.1",
      `--secure-port=${port}`,
      ...(isGiven(/^--?authorization-(mode|config)\b/) ? [] : ["--authorization-mode=RBAC"]),
      ...options.credentials.flags,
      ...options.args,
    ],
    {},
  );
  if (!parsed.ok) throw new AppError("cli.usage", `the API server's flags: ${parsed.problems.join("; ")}`);
  const service = await createNodeApiserver(
    { ...world, scope: world.scope.child("apiserver") },
    { ...parsed.config, defersOpenApi: true },
    {
      world: { httpServer, localStore: options.store },
      staticTokens: options.credentials.users,
    },
  );
  await service.start();
  await waitFor(() => service.notReady?.() ?? []);
  return { url: `https://127.0.0.1:${port}`, cache: service.cache, warnings: parsed.warnings };
}
