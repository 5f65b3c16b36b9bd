// Any method of the etcd API, with its own messages. Each is repeated as far as that is safe for it.
import { AppError, type Init, messageOf } from "@keelson/base";
import { RpcError, type RpcMethod, rpcStatus } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import type { CallOptions, Connection } from "./connection.ts";
import { grantLease, revokeLease } from "./lease-requests.ts";
import { checkFields } from "./options.ts";

export type Requests<Request> = Iterable<Init<Request>> | AsyncIterable<Init<Request>>;

type Sender<Request> = (connection: Connection, request: Init<Request>, options: CallOptions) => Promise<unknown>;

const { Auth, Cluster, KV, Lease, Maintenance } = etcdserverpb;

const repeatable: ReadonlySet<string> = new Set(
  [
    [KV.Range, Cluster.MemberList, Maintenance.Status, Maintenance.Hash, Maintenance.HashKV],
    [Lease.LeaseKeepAlive, Lease.LeaseLeases, Lease.LeaseTimeToLive],
    [Auth.AuthStatus, Auth.UserGet, Auth.UserList, Auth.RoleGet, Auth.RoleList],
  ]
    .flat()
    .map(({ path }) => path),
);

const senders = new Map([
  sender(KV.Txn, (connection, request, options) => connection.transact(request, options)),
  sender(KV.Put, async (connection, requestPut, options) => {
    const { header, responses } = await connection.transact({ success: [{ requestPut }] }, options);
    return { ...responses[0]?.responsePut, header };
  }),
  sender(KV.DeleteRange, async (connection, requestDeleteRange, options) => {
    const { header, responses } = await connection.transact({ success: [{ requestDeleteRange }] }, options);
    return { ...responses[0]?.responseDeleteRange, header };
  }),
  // A call has one response, which must then hold the whole range.
  sender(KV.RangeStream, async (connection, request, options) => ({
    rangeResponse: await connection.repeat(KV.Range, request, options),
  })),
  sender(Lease.LeaseGrant, grantLease),
  sender(Lease.LeaseRevoke, revokeLease),
]);

function sender<Request, Response>(
  method: RpcMethod<Request, Response>,
  send: Sender<Request>,
): [string, Sender<never>] {
  return [method.path, send];
}

export async function callMethod<Request, Response>(
  connection: Connection,
  method: RpcMethod<Request, Response>,
  { request, signal }: CallOptions & { readonly request: Init<Request> },
): Promise<Response> {
  checkRequest(method, request);
  const send = senders.get(method.path);
  if (send !== undefined) return (await send(connection, request as never, { signal })) as Response;
  if (repeatable.has(method.path)) return connection.repeat(method, request, { signal });
  if (method.responseStream)
    throw new TypeError(`${method.path} responds with a stream: use stream(method, [request])`);
  return connection.sendOnce(method, request, { signal });
}

function checkRequest<Request, Response>(method: RpcMethod<Request, Response>, request: Init<Request>): void {
  checkFields(method.path, request, method.decodeRequest(method.encodeRequest(request)));
}

/** One stream to one member. It is not resumed, because only the caller knows what to send again. */
export async function* streamMethod<Request, Response>(
  connection: Connection,
  method: RpcMethod<Request, Response>,
  { requests, signal }: CallOptions & { readonly requests: Requests<Request> },
): AsyncGenerator<Response> {
  if (!method.responseStream) throw new TypeError(`${method.path} has one response: use call(method, request)`);
  const stream = await connection.run(() => connection.openStream(method, { signal }));
  const scope = connection.scope("stream", signal);
  scope.onStop(() => stream.cancel());
  const send = async (): Promise<void> => {
    for await (const request of requests) {
      if (scope.stopped) return;
      checkRequest(method, request);
      if (!stream.send(request)) await stream.drained();
    }
    stream.end();
  };
  let sendFailure: { readonly error: unknown } | undefined;
  // This is not awaited, because the caller's iterator may never yield again.
  send().catch((error: unknown) => {
    sendFailure = { error };
    stream.cancel();
  });
  try {
    yield* stream.responses;
  } catch (cause) {
    signal?.throwIfAborted();
    if (sendFailure !== undefined) throw sendFailure.error;
    const retryable =
      cause instanceof RpcError &&
      (cause.interrupted || cause.status === rpcStatus.unavailable || cause.status === rpcStatus.canceled);
    const code = connection.isClosed ? "store.closed" : retryable ? "store.unavailable" : "store.failed";
    throw new AppError(code, messageOf(cause), { cause, retryable: code === "store.unavailable" });
  } finally {
    await scope.stop();
  }
}
