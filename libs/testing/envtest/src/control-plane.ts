// An API server with controllers, scheduler and simulated nodes in its process. They are ordinary clients of its port,
// with tokens that exist only in this process's memory.
import { createNodeHttpServer } from "@keelson/adapters/http";
import type { BaseWorld } from "@keelson/adapters/node";
import { AppError, toHex, utf8 } from "@keelson/base";
import type { HttpServer } from "@keelson/ports";
import type { Service } from "@keelson/process";
import type { ApiserverConfig } from "@keelson/service-apiserver";
import { createNodeApiserver } from "@keelson/service-apiserver/node";
import { choiceVariable } from "./choice.ts";
import { type ComponentName, type Components, userNames } from "./components.ts";
import { createNodeComponents } from "./node-components.ts";

/** envtest waits 20 s for the health check. */
const componentsWaitMs = 10_000;
const pollMs = 10;

export async function createControlPlane(
  world: BaseWorld,
  config: ApiserverConfig,
  chosen: Components,
): Promise<Service> {
  const secret = toHex(world.entropy.bytes(32));
  const tokenOf = (user: string): string => `${secret}.${user}`;
  // As masters they work with whichever authorizers the suite has configured.
  const users = Object.values(userNames).map((name) => ({ name, uid: "", groups: ["system:masters"], extra: {} }));
  let isStarting = true;
  const apiserver = await createNodeApiserver(world, config, {
    world: { httpServer: unhealthyWhile(() => isStarting, createNodeHttpServer()) },
    staticTokens: new Map(users.map((user) => [tokenOf(user.name), user])),
  });
  // envtest writes no CA file for the serving certificate, so the certificate itself is what clients trust.
  const rootCa = world.readFile(config.serving.certificate ?? "");
  const address = config.listenAddress.replace(/^0\.0\.0\.0:/, "127.0.0.1:").replace(/^\[::\]:/, "[::1]:");
  const apiOf = (component: ComponentName) => ({
    servers: [`https://${address}`],
    ca: rootCa,
    token: tokenOf(userNames[component]),
    certificate: undefined,
    key: undefined,
    namespace: undefined,
  });
  const components = namingVariable(() => createNodeComponents({ ...world, rootCa, apiOf }, chosen));
  return {
    start: async () => {
      await apiserver.start();
      await components.start();
      const { clock, scope, telemetry } = world;
      const untilMs = clock.monoMs() + componentsWaitMs;
      while (components.notReady().length > 0 && clock.monoMs() < untilMs && !scope.stopped) await scope.sleep(pollMs);
      // The cause may be one that only the suite can remove, such as its webhook after a restart.
      const waitingFor = components.notReady().join("; ");
      if (waitingFor !== "") telemetry.logger.log("warn", "the controllers are not ready yet", { waitingFor });
      isStarting = false;
    },
    stop: async () => {
      await components.stop();
      await apiserver.stop();
    },
    extraStopMs: apiserver.extraStopMs ?? 0,
    notReady: () => [...(apiserver.notReady?.() ?? []), ...components.notReady()],
  };
}

/** A suite begins when the health check passes, and may expect the nodes to be there. */
function unhealthyWhile(isStarting: () => boolean, server: HttpServer): HttpServer {
  return {
    listen: (options, handler) =>
      server.listen(options, async (request, response) => {
        if (!isStarting() || !/^\/(healthz|readyz)$/.test(request.path)) return handler(request, response);
        response.head(500, { "content-type": "text/plain; charset=utf-8" });
        response.end(utf8("[-]controllers failed: starting\n"));
      }),
  };
}

/** The components word their problems in terms of their flags, which the user has not seen. */
function namingVariable<T>(create: () => T): T {
  try {
    return create();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const problem = error.message.replaceAll(/--controllers: |--(?=nodes)/g, "");
    throw new AppError("cli.usage", `${choiceVariable}: ${problem}`, { cause: error });
  }
}
