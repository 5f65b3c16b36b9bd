// Entry point of keelson-store: runs the store service with the Node.js adapters.
import { existsSync } from "node:fs";
import { isAbsolute, join, resolve } from "node:path";
import { makeIgnoredDirectory } from "@keelson/adapters/ignored-directory";
import { ConnectionBudget, exitAtOnce } from "@keelson/adapters/node";
import { memorySettings, tuneProgram } from "@keelson/adapters/memory";
import {
  createGrpcClient,
  createGrpcServer,
  createNodeHttpServer,
  createNodeNames,
  createNodeNetProbe,
  createNodeSecrets,
  createZstd,
  diskSpace,
  hasRestarted,
  lastWrittenMs,
  lockDirectory,
  mountPointOf,
  openLmdbStorage,
  readRevocationList,
  readTextFile,
  requireFreeSpace,
  restartProcess,
  runMain,
  useNativeCrc32c,
  withoutSyncs,
  writeWhole,
} from "@keelson/adapters/store";
import { archiveDirectory } from "@keelson/archive";
import { AppError, messageOf, must } from "@keelson/base";
import { configFileOf } from "./config-file.ts";
import { parseStoreConfig, type StoreConfig, storeHelp } from "./config.ts";
import { identityFile } from "./member/store-identity.ts";
import { damageNoteFile } from "./repair/damage-note.ts";
import type { RecordPlace } from "./repair/membership-record.ts";
import { repairHistoryFile } from "./repair/repair-history.ts";
import { setAsideDirectory } from "./repair/set-aside.ts";
import { progressFile } from "./replica/lag.ts";
import { createStoreService } from "./service.ts";
import { apiVersion } from "./version.ts";

/** etcd's buckets. */
const commitSeconds = Array.from({ length: 14 }, (_, i) => 0.001 * 2 ** i);

/** What a member keeps in its data directory while it runs normally. */
const dataDirectoryNames = [
  "lock",
  identityFile,
  "data",
  "wal",
  archiveDirectory,
  progressFile,
  "fixtures",
  damageNoteFile,
  repairHistoryFile,
  setAsideDirectory,
];

function writeNow({ path, text }: { readonly path: string; readonly text: string }): void {
  try {
    writeWhole(path, text);
  } catch (error) {
    throw new AppError("disk.write", messageOf(error), { cause: error });
  }
}

/**
 * A member that restarts to repair itself has had a store. If its files were erased and its flags name no peer to tell it so, it
 * would found a second, empty one, at an address that its clients know.
 */
function withoutFounding(config: StoreConfig): StoreConfig {
  return config.initialCluster.length > 1 ? config : { ...config, initialClusterState: "existing" };
}

/** In the user's state directory, as the XDG Base Directory Specification names it. */
function recordPlaceOf({ dataDir }: StoreConfig): RecordPlace | undefined {
  const { XDG_STATE_HOME: given = "", HOME: home = process.env["USERPROFILE"] ?? "" } = process.env;
  const state = isAbsolute(given) ? given : join(home, ".local/state");
  return isAbsolute(state) ? { directory: join(state, "keelson-store"), dataDir: resolve(dataDir) } : undefined;
}

useNativeCrc32c();

await runMain({
  name: "keelson-store",
  help: storeHelp,
  // Scripts parse this line of etcd's output.
  versions: [`etcd Version: ${apiVersion}`],
  parse: async (argv, env) => {
    if (configFileOf(argv, env) === undefined) return parseStoreConfig(argv, env);
    const { parseYaml } = await import("@keelson/process/yaml");
    return parseStoreConfig(argv, env, (path) => parseYaml(readTextFile(path)));
  },
  create: (world, given) => {
    const config = hasRestarted ? withoutFounding(given) : given;
    const { logger, metrics } = world.telemetry;
    const commits = metrics.histogram(
      "etcd_disk_backend_commit_duration_seconds",
      "Latency of backend commits, in seconds.",
      commitSeconds,
    );
    commits.declare();
    const archive = `${config.dataDir}/${archiveDirectory}`;
    if (config.archive === undefined && existsSync(archive))
      logger.log("warn", "without --archive nothing is erased from the archive; remove it if it is not needed", {
        archive,
      });
    if (config.skipsSyncs)
      logger.log("warn", "with --unsafe-no-fsync, a crash of the machine may lose or damage the data");
    tuneProgram(memorySettings.store);
    const budget = new ConnectionBudget(world.telemetry);
    return createStoreService(
      {
        ...world,
        disk: config.skipsSyncs ? withoutSyncs(world.disk) : world.disk,
        lockDirectory: async (path) => {
          await lockDirectory(path);
          makeIgnoredDirectory(path, { ownNames: dataDirectoryNames });
          if (!config.walDir.startsWith(`${path}/`)) makeIgnoredDirectory(config.walDir, { ownNames: [] });
        },
        createSelfSigned: async (order) => (await import("@keelson/adapters/self-signed")).createSelfSigned(order),
        readRevocationList,
        requireRoom: requireFreeSpace,
        diskSpace,
        lastWrittenMs,
        compression: createZstd(),
        secrets: createNodeSecrets(config.bcryptCost),
        rpcServer: createGrpcServer({ logger, budget }),
        rpcClient: createGrpcClient(),
        netProbe: createNodeNetProbe(),
        names: createNodeNames(),
        httpServer: createNodeHttpServer({ budget }),
        openStorage: async (directory) =>
          openLmdbStorage({ directory, onCommit: (seconds) => commits.record(seconds) }),
        openEventBus: async ({ nkeySeedFile: seedFile, ...access }) => {
          const { openEventBus } = await import("@keelson/adapters/nats");
          return must(openEventBus(world, { ...access, seedFile }, "store"), "event log servers are configured");
        },
        repair: { writeNow, restart: restartProcess, mountPointOf, recordPlace: recordPlaceOf(config) },
        removed: () => {
          logger.log(
            "warn",
            "the cluster has removed this member; exiting, and its data directory cannot be used again",
          );
          exitAtOnce(0);
        },
        fatal: (error) => {
          // The state in memory may be ahead of the disk. Only a restart recovers a consistent state.
          logger.log("error", "fatal: this member cannot go on", { cause: error });
          exitAtOnce(1);
        },
      },
      config,
    );
  },
});
