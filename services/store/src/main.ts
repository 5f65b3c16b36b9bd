// Entry point of keelson-store: the store service in the Node world.
import {
  createGrpcClient,
  createGrpcServer,
  createNodeNames,
  createNodeHttpServer,
  createNodeNetProbe,
  createNodeSecrets,
  createYoungCollection,
  lockDirectory,
  openLmdbStorage,
  readRevocationList,
  readTextFile,
  requireRoom,
  runMain,
} from "@keelson/adapters/store";
import { must } from "@keelson/base";
import { configFileOf } from "./config-file.ts";
import { parseStoreConfig, storeHelp } from "./config.ts";
import { createStoreService } from "./service.ts";
import { apiVersion } from "./version.ts";

/** etcd's buckets. */
const commitSeconds = Array.from({ length: 14 }, (_, i) => 0.001 * 2 ** i);

await runMain({
  name: "keelson-store",
  help: storeHelp,
  // Scripts look for this line of etcd's.
  versions: [`etcd Version: ${apiVersion}`],
  parse: async (argv, env) => {
    if (configFileOf(argv, env) === undefined) return parseStoreConfig(argv, env);
    const { parseYaml } = await import("@keelson/process/yaml");
    return parseStoreConfig(argv, env, (path) => parseYaml(readTextFile(path)));
  },
  create: (world, config) => {
    const { logger, metrics } = world.telemetry;
    const commits = metrics.histogram(
      "etcd_disk_backend_commit_duration_seconds",
      "Time to commit changes of the tables to the disk.",
      commitSeconds,
    );
    return createStoreService(
      {
        ...world,
        lockDirectory,
        createSelfSigned: async (order) => (await import("@keelson/adapters/self-signed")).createSelfSigned(order),
        readRevocationList,
        requireRoom,
        collect: world.tunesGc ? createYoungCollection() : () => undefined,
        secrets: createNodeSecrets(config.bcryptCost),
        rpcServer: createGrpcServer({ logger }),
        rpcClient: createGrpcClient(),
        netProbe: createNodeNetProbe(),
        names: createNodeNames(),
        httpServer: createNodeHttpServer(),
        openStorage: async (directory) =>
          openLmdbStorage({ directory, onCommit: (seconds) => commits.record(seconds) }),
        openEventBus: async ({ servers, caFile, nkeySeedFile: seedFile }) => {
          const { openEventBus } = await import("@keelson/adapters/nats");
          return must(openEventBus(world, { servers, caFile, seedFile }, "store"), "the event log has servers");
        },
        removed: () => {
          logger.log("warn", "the cluster has removed this member: it ends, and its data directory is of no more use");
          process.exit(0);
        },
        fatal: (error) => {
          // Whatever is on disk may be less than what memory believes: only a restart knows.
          logger.log("error", "fatal: the disk or the log failed", { cause: error });
          process.exit(1);
        },
      },
      config,
    );
  },
});
