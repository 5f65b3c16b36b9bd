// Assembles the import of one member from a running etcd. Start reading here; switch.ts has how it ends.
import { must } from "@keelson/base";
import type { Entropy, RpcChannel, RpcClient, RpcServer, ServerTls } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { parseStoreUrl, type StoreUrl } from "@keelson/replication";
import type { RestoreWorld } from "../member/backup-file.ts";
import type { ClusterEntry } from "../urls.ts";
import { ImportingMember, type MemberOptions } from "./importing-member.ts";
import { peerCallMs, peerMessageBytesMax, quietMsDefault } from "./limits.ts";
import { importClient, type Participant, serveImport, type SwitchResult } from "./protocol.ts";
import { QuietPeriod } from "./quiet-period.ts";
import { ImportSource } from "./source.ts";
import { coordinateSwitch } from "./switch.ts";

export type ImportWorld = RestoreWorld & {
  readonly entropy: Entropy;
  readonly rpcServer: RpcServer;
  readonly rpcClient: RpcClient;
};

export type ImportOptions = MemberOptions & {
  /** Goes to any member of etcd that works. The import closes it. */
  readonly etcd: RpcChannel;
  readonly initialCluster: readonly ClusterEntry[];
  readonly listenUrls: readonly StoreUrl[];
  /** For the peer URLs with https, as server and as client. */
  readonly peerTls: ServerTls | undefined;
  /** Returns a warning if etcd has, or may have, keys of its v2 API. Neither a snapshot nor a watch shows those. */
  readonly checkV2Keys?: () => Promise<string | undefined>;
};

/** The time that a response gets to leave before the listeners close. */
const closeGraceMs = 1_000;

/** Resolves after the switch, when the data directory is complete and the peer URLs are free for the store. */
export async function runImport(world: ImportWorld, options: ImportOptions): Promise<void> {
  const onFailure = (_path: string, error: unknown): never => {
    throw error; // the tasks report their own errors, so this is a bug
  };
  const scope = createScope("import", { clock: world.clock, onFailure });
  const source = new ImportSource(options.etcd, world);
  scope.onStop(() => source.close());
  const own = new ImportingMember(world, { ...options, source, scope });
  const connect = ({ peerUrls }: ClusterEntry): Participant => {
    const { text: url, address, secure } = must(parseStoreUrl(peerUrls[0] ?? ""), "a member has a peer URL");
    const channel = world.rpcClient.connect(address, secure ? options.peerTls : undefined);
    scope.onStop(() => channel.close());
    return importClient(channel, { url, timeoutMs: peerCallMs });
  };
  const { checkV2Keys = () => Promise.resolve(undefined) } = options;
  const members = new Map(
    options.initialCluster.map((entry) => [entry.name, entry.name === options.name ? own : connect(entry)]),
  );
  const coordinator = { scope, clock: world.clock, entropy: world.entropy, source, own, members, checkV2Keys };
  let switching: Promise<SwitchResult> | undefined;
  const service = serveImport({
    status: () => own.status(),
    prepare: (request) => own.prepare(request),
    stage: (request) => own.stage(request),
    commit: (request) => own.commit(request),
    abort: (request) => own.abort(request),
    quietness: ({ quietMs = quietMsDefault }) => new QuietPeriod(coordinator, quietMs).measure(),
    switch: ({ quietMs = quietMsDefault }, caller) => {
      const request = { quietMs, isCancelled: () => caller?.cancelled === true };
      switching ??= coordinateSwitch(coordinator, request).finally(() => (switching = undefined));
      return switching;
    },
  });
  const listeners = [];
  try {
    for (const { address, secure } of options.listenUrls) {
      const tls = secure ? options.peerTls : undefined;
      listeners.push(await world.rpcServer.listen({ address, tls, maxRequestBytes: peerMessageBytesMax }, service));
    }
    await source.revision();
    const warning = await checkV2Keys();
    if (warning !== undefined) options.onWarning(warning);
    await own.run();
  } finally {
    await Promise.allSettled([switching ?? Promise.resolve()]);
    await Promise.all(listeners.map((listener) => listener.close(closeGraceMs)));
    await scope.stop();
  }
}
