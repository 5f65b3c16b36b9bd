// The load balancer of the API servers: a TCP proxy that hands each new connection to an API server that is ready. TLS
// passes through untouched. Kubeconfigs point here, so that a client which knows one address survives the loss
// of any API server.
import { connect, createServer, type Server, type Socket } from "node:net";
import { AppError, messageOf } from "@keelson/base";

/** For the first round over all backends. If none connects in time, a second round uses the longer timeout. */
const quickConnectMs = 300;
const connectTimeoutMs = 2_000;
/** Idle time before TCP keepalive probes start on a connection that waits for its client to close. */
const keepAliveMs = 30_000;

export type Backend = {
  /** Default: loopback. */
  readonly host?: string;
  readonly port: number;
  readonly healthy: () => boolean;
  /** Gets every connection while it is healthy. */
  readonly isFirst?: boolean;
  /** Called for each connection that it gets. */
  readonly onConnection?: (connection: Relayed) => void;
  /** Called when it refused a connection or timed out. */
  readonly onRefusal?: () => void;
};

export type Relayed = { readonly client: Socket; readonly upstream: Socket; readonly cut: () => void };

/** `backends` is called for each connection. */
export async function serveFront(
  port: number,
  backends: readonly Backend[] | (() => readonly Backend[]),
  host = "127.0.0.1",
): Promise<Server> {
  let next = 0;
  const server = createServer({ noDelay: true }, (client) => {
    client.on("error", () => client.destroy());
    const all = typeof backends === "function" ? backends() : backends;
    const order = all.map((_, i) => all[(next + i) % all.length] as Backend);
    next++;
    const rank = (backend: Backend): number => (backend.healthy() ? (backend.isFirst === true ? 0 : 1) : 2);
    const best = order.toSorted((a, b) => rank(a) - rank(b));
    relay(client, [
      ...best.map((backend) => ({ backend, limitMs: quickConnectMs })),
      ...best.map((backend) => ({ backend, limitMs: connectTimeoutMs })),
    ]);
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", (error) =>
      reject(
        new AppError("net.address-in-use", `cannot listen on port ${port}: ${messageOf(error)}`, { cause: error }),
      ),
    );
    server.listen(port, host, resolve);
  });
  return server;
}

type Attempt = { readonly backend: Backend; readonly limitMs: number };

function relay(client: Socket, [attempt, ...rest]: readonly Attempt[]): void {
  if (attempt === undefined || client.destroyed) {
    client.destroy();
    return;
  }
  const { backend, limitMs } = attempt;
  const upstream = connect({ host: backend.host ?? "127.0.0.1", port: backend.port, noDelay: true });
  const refused = (): void => {
    clearTimeout(timer); // otherwise it would fire and connect the client to a second server
    upstream.destroy();
    backend.onRefusal?.();
    relay(client, rest);
  };
  const timer = setTimeout(refused, limitMs);
  upstream.once("error", refused);
  upstream.once("connect", () => {
    clearTimeout(timer);
    upstream.off("error", refused);
    const cut = (): void => {
      client.destroy();
      upstream.destroy();
    };
    upstream.on("error", cut).on("close", () => {
      if (!upstream.readableEnded) cut();
    });
    // After a clean end the client closes first. Otherwise its next ping would discard the output that it has not read.
    upstream.once("end", () => client.unpipe(upstream).resume().setKeepAlive(true, keepAliveMs).unref());
    client.on("close", cut);
    backend.onConnection?.({ client, upstream, cut });
    client.pipe(upstream).pipe(client);
  });
  client.once("close", () => clearTimeout(timer));
}
