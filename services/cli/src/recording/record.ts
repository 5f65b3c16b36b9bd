// Runs the recorder with its store and its server, until a signal or a failure.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { memorySettings, tuneProgram } from "@keelson/adapters/memory";
import { createNodeClock, productVersion, sha256Hex } from "@keelson/adapters/node";
import { AppError, createPrng } from "@keelson/base";
import type { Flags } from "@keelson/components";
import { type HistorySettings, storeHistoryFlags } from "@keelson/components/history";
import { ApiTransport, type ClientConfig, createPatientClient } from "@keelson/control";
import { describeGap, type RecordingStatus } from "@keelson/history";
import type { HttpListenOptions } from "@keelson/ports";
import { connectionsMax, readIdentity, Recorder, requireSameCluster } from "@keelson/recorder";
import type { RecordedWorld } from "@keelson/service-apiserver";
import { AuditLog } from "./audit-log.ts";
import type { RecordingDirectory } from "./directory.ts";
import { createRecordingWorld, serveRecording } from "./serve.ts";

export type RecordOptions = {
  readonly directory: RecordingDirectory;
  readonly config: ClientConfig;
  readonly context: string | undefined;
  readonly namespace: string | undefined;
  readonly recordsSecretValues: boolean;
  /** Undefined keeps the exclusions of the recording. */
  readonly excluded: readonly string[] | undefined;
  readonly onUnmatched: (names: readonly string[]) => void;
  readonly auditLogs: readonly string[];
  readonly history: HistorySettings;
  readonly shared: ((world: RecordedWorld) => HttpListenOptions) | undefined;
  /** Called once the cluster has been listed. */
  readonly onStarted: (status: RecordingStatus) => void;
  readonly say: (line: string) => void;
};

/** Older revisions move to the archive, which is compressed. Nobody resumes a watch of a recording for long. */
const unarchived: Flags = { "auto-compaction-retention": "5m", "auto-compaction-bytes": 64 * 1024 * 1024 };
const reviewTimeoutMs = 10_000;
const reportMs = 1_000;
const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export async function record(options: RecordOptions): Promise<void> {
  const { directory, config, namespace, history } = options;
  tuneProgram(memorySettings.record);
  await using cleanup = new AsyncDisposableStack();
  const logs: AuditLog[] = [];
  for (const path of options.auditLogs) logs.push(cleanup.adopt(await AuditLog.open(path), (log) => log.close()));
  const connection = { http: createNodeHttpClient({ socketsMax: connectionsMax }), clock: createNodeClock() };
  const client = createPatientClient({ ...connection, config, userAgent: `keelson/${productVersion} (record)` });
  cleanup.defer(() => client.close());
  const fallbackNamespace = config.namespace ?? "default";
  const identify = () => readIdentity({ client, config, namespace: namespace ?? fallbackNamespace, sha256: sha256Hex });
  const cluster = await identify();
  await claim(options, cluster);
  const earlier = directory.read();
  const { promise: ended, resolve: end } = Promise.withResolvers<{ readonly error: unknown } | undefined>();
  for (const signal of signals) process.once(signal, () => end(undefined));
  const { store, exited } = await directory.startStore({ ...storeHistoryFlags(history), ...unarchived }, cleanup);
  void exited.then((log) =>
    end({ error: new AppError("record.store", `the store of ${directory.path} has stopped: ${log}`) }),
  );
  const world = await createRecordingWorld(cleanup, (error) => end({ error }));
  const { scope, telemetry, entropy } = world;
  // Requests that hang would hold up the end of the scope.
  scope.onStop(() => client.close());
  const parts = { ...connection, client, store, logger: telemetry.logger, prng: createPrng(entropy.bytes(16).join()) };
  const recorder = new Recorder(
    { ...parts, sha256: sha256Hex, readIdentity: identify, save: (saved) => directory.save(saved) },
    { ...options, cluster, earlier, fallbackNamespace, hasAuditLog: logs.length > 0, retentionMs: history.historyMs },
    scope,
  );
  const shared = options.shared?.(world);
  const sharedWith = shared && cleanup.adopt(anonymousTransport(config), (transport) => transport.close());
  const source = { store, status: () => recorder.status, announcements: recorder.announcements, sharedWith };
  await serveRecording(world, { ...source, directory, shared }, cleanup);
  for (const log of logs) scope.run("audit log", (own) => log.follow((event) => recorder.addAuditEvent(event), own));
  scope.run("start", async (own) => {
    const report = gapReporter(recorder.status, options.say);
    await recorder.start();
    if (!own.stopped) options.onStarted(recorder.status);
    for (; !own.stopped; await own.sleep(reportMs)) report(recorder.status);
  });
  const failure = await ended;
  if (failure !== undefined) throw failure.error;
}

/** Takes the directory, unless it holds something else. */
async function claim({ directory, namespace }: RecordOptions, cluster: RecordingStatus["cluster"]): Promise<void> {
  const earlier = directory.read();
  if (earlier === undefined) return directory.create();
  requireSameCluster(earlier.cluster, cluster);
  if (earlier.namespace !== namespace) {
    const scope = earlier.namespace === undefined ? "all namespaces" : `--namespace ${earlier.namespace}`;
    throw new AppError("cli.usage", `${directory.path} records ${scope}: keep that, or name another directory`);
  }
  await directory.lock();
}

/** For the reviews of viewers' tokens. With the recorder's certificate, the cluster would answer for the recorder. */
function anonymousTransport(config: ClientConfig): ApiTransport {
  const { servers, serverName, proxy } = config;
  const anonymous: ClientConfig = {
    ...{ servers, serverName, proxy, certificate: undefined, key: undefined, token: undefined, namespace: undefined },
    get ca() {
      return config.ca;
    },
  };
  const headers = { "user-agent": `keelson/${productVersion} (record)` };
  return new ApiTransport(anonymous, {
    http: createNodeHttpClient(),
    clock: createNodeClock(),
    headers,
    timeoutMs: reviewTimeoutMs,
  });
}

/** Says when a gap begins, and what the gaps were once none is open. */
function gapReporter(first: RecordingStatus, say: (line: string) => void): (status: RecordingStatus) => void {
  let reportedMs = Math.max(0, ...first.gaps.map(({ untilMs = 0 }) => untilMs));
  let open = new Set<string>();
  return ({ gaps }) => {
    const lasting = gaps.filter(({ untilMs }) => untilMs === undefined);
    for (const gap of lasting) if (!open.has(gap.reason)) say(`gap ${describeGap(gap)}`);
    open = new Set(lasting.map(({ reason }) => reason));
    const closed = gaps.filter(
      ({ untilMs = 0, fromMs }) =>
        untilMs > reportedMs && !lasting.some((one) => Math.abs(one.fromMs - fromMs) < reviewTimeoutMs),
    );
    for (const gap of closed) say(`gap ${describeGap(gap)}`);
    reportedMs = Math.max(reportedMs, ...closed.map(({ untilMs = 0 }) => untilMs));
  };
}
