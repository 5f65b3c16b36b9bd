// etcd's v3 discovery protocol. Under /_etcd/registry/TOKEN in another store, `_config/size` holds the size of the new
// cluster, and each member registers itself below `members/`. The first `size` registrations form the cluster.
import { AppError, messageOf, prefixEnd, strictText, utf8 } from "@keelson/base";
import { type RpcChannel, RpcError, rpcStatus } from "@keelson/ports";
import type { StoreUrl } from "@keelson/replication";
import { etcdserverpb } from "@keelson/wire";
import { discoveryFailuresMax, discoveryPollMs } from "../limits.ts";
import { memberId } from "../member/member-ids.ts";
import { type ClusterEntry, parseInitialCluster } from "../urls.ts";
import type { StoreWorld } from "../world.ts";

const { Auth, KV, SortOrder, SortTarget } = etcdserverpb;

export type TokenDiscovery = {
  readonly token: string;
  readonly endpoints: readonly StoreUrl[];
  readonly tls: Readonly<Record<"caFile" | "certFile" | "keyFile", string | undefined>> & {
    readonly isUnverified: boolean;
  };
  readonly user: { readonly name: string; readonly password: string } | undefined;
  readonly requestTimeoutMs: number;
};

type Self = { readonly name: string; readonly advertisePeerUrls: readonly string[] };

/** Registers this member and waits for the others. Rejects with AppError `store.not-discovered`. */
export async function registerAndWait(
  world: StoreWorld,
  discovery: TokenDiscovery,
  self: Self,
): Promise<ClusterEntry[]> {
  const channels = discovery.endpoints.map((endpoint) => connect(world, discovery, endpoint));
  const { logger } = world.telemetry;
  logger.log("info", "waiting for the initial members to register with the discovery service");
  try {
    for (let failures = 0, turn = 0; !world.scope.stopped; await world.scope.sleep(discoveryPollMs)) {
      try {
        const members = await poll(channels[turn % channels.length] as RpcChannel, discovery, self);
        if (members !== undefined) return members;
        failures = 0;
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        const isTransient = error.status === rpcStatus.unavailable || error.status === rpcStatus.deadlineExceeded;
        if (!isTransient || ++failures > discoveryFailuresMax) throw undiscovered(messageOf(error));
        if (failures === 1) logger.log("warn", "the discovery service does not respond; retrying", { cause: error });
        turn++;
      }
    }
    throw undiscovered("stopped while waiting for the other members");
  } finally {
    for (const channel of channels) channel.close();
  }
}

function connect({ rpcClient, readFile }: StoreWorld, { tls }: TokenDiscovery, endpoint: StoreUrl): RpcChannel {
  if (!endpoint.secure) return rpcClient.connect(endpoint.address, undefined);
  return rpcClient.connect(endpoint.address, {
    ca: tls.caFile === undefined ? undefined : readFile(tls.caFile),
    ...(tls.certFile === undefined ? {} : { certificate: readFile(tls.certFile) }),
    ...(tls.keyFile === undefined ? {} : { key: readFile(tls.keyFile) }),
    isUnverified: tls.isUnverified,
  });
}

/** The initial members, or undefined while some have not registered. */
async function poll(channel: RpcChannel, discovery: TokenDiscovery, self: Self): Promise<ClusterEntry[] | undefined> {
  const { token, user, requestTimeoutMs: timeoutMs } = discovery;
  const login = user === undefined ? undefined : await channel.unary(Auth.Authenticate, user, { timeoutMs });
  const options = { timeoutMs, metadata: login === undefined ? {} : { token: login.token } };
  const registry = `/_etcd/registry/${token}`;
  const [sizeEntry] = (await channel.unary(KV.Range, { key: utf8(`${registry}/_config/size`) }, options)).kvs;
  const size = sizeEntry === undefined ? 0 : Number(strictText(sizeEntry.value));
  if (!Number.isInteger(size) || size < 1) throw undiscovered(`${registry}/_config/size is not set to a cluster size`);
  const key = utf8(`${registry}/members/`);
  const oldestFirst = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.ASCEND };
  const { kvs } = await channel.unary(
    KV.Range,
    { key, rangeEnd: prefixEnd(key), limit: size, ...oldestFirst },
    options,
  );
  const ownKey = `${registry}/members/${memberId(self.advertisePeerUrls, token).toString(16)}`;
  if (!kvs.some((kv) => strictText(kv.key) === ownKey)) {
    if (kvs.length === size) throw undiscovered(`the cluster is full: ${size} other members have registered`);
    const value = self.advertisePeerUrls.map((url) => `${self.name}=${url}`).join(",");
    await channel.unary(KV.Put, { key: utf8(ownKey), value: utf8(value) }, options);
    return undefined;
  }
  if (kvs.length < size) return undefined;
  const problems: string[] = [];
  const members = parseInitialCluster(
    kvs.flatMap(({ value }) => (strictText(value) ?? "").split(",")),
    problems,
  );
  if (members.length !== size) problems.push("two members have the same name");
  if (problems.length > 0) throw undiscovered(`invalid registrations: ${problems.join("; ")}`);
  return members;
}

function undiscovered(problem: string): AppError {
  return new AppError("store.not-discovered", `--discovery-endpoints: ${problem}`);
}
