// Creates the transformer for --encryption-provider-config and reloads it, so that keys can be rotated by editing the
// file. Polls the status of its KMS plugins.
import { AppError, messageOf } from "@keelson/base";
import type { Logger, Scope } from "@keelson/ports";
import { encryptionReloadMs, kmsStatusIntervalMs } from "../limits.ts";
import type { ApiserverWorld } from "../world.ts";
import { type EncryptedResources, readEncryptionConfig } from "./config.ts";
import { followDefaultConfig } from "./default-config.ts";
import { Transformer } from "./transformer.ts";

export type EncryptionFlags = {
  readonly configFile: string | undefined;
  readonly reload: boolean;
  readonly defaultConfigFile?: string | undefined;
};

/** Undefined without a configuration. Throws AppError `file.invalid` for an invalid one. */
export function createTransformer(
  world: ApiserverWorld,
  { configFile, reload, defaultConfigFile }: EncryptionFlags,
): Transformer | undefined {
  const { ciphers, files, telemetry, scope } = world;
  if (files === undefined || ciphers === undefined) return undefined;
  const tools = { ...world, ciphers, rpcClient: world.kmsClient ?? world.rpcClient };
  const readDefault =
    defaultConfigFile === undefined ? undefined : followDefaultConfig(defaultConfigFile, files, telemetry.logger);
  // For a rollback to 0.8, a user names the generated file in the other flag too. It must still be followed.
  if (configFile === undefined || configFile === defaultConfigFile)
    return readDefault && new Transformer([], tools, readDefault);
  const read = (source: string): readonly EncryptedResources[] => {
    const config = readEncryptionConfig(source);
    if (config.ok) return config.value;
    throw new AppError("file.invalid", `error while parsing file ${configFile}: ${config.problems.join("; ")}`);
  };
  let source = files.readFile(configFile);
  const transformer = new Transformer(read(source), tools, readDefault);
  const reloads = telemetry.metrics.counter(
    "apiserver_encryption_config_controller_automatic_reloads_total",
    "Number of successful and failed reloads of the encryption configuration.",
  );
  const follow = async (own: Scope): Promise<void> => {
    while (!own.stopped) {
      await own.sleep(encryptionReloadMs);
      if (own.stopped) return;
      try {
        const fresh = files.readFile(configFile);
        if (fresh === source) continue;
        source = fresh;
        transformer.use(read(fresh));
        reloads.add(1, { status: "success" });
        telemetry.logger.log("info", "loaded new encryption configuration", { file: configFile });
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        reloads.add(1, { status: "failure" });
        telemetry.logger.log("error", "failed to reload the encryption configuration; keeping the previous one", {
          cause: messageOf(error),
        });
      }
    }
  };
  if (reload) scope.run("encryption configuration", follow);
  scope.run("KMS status", (own) => pollPlugins(transformer, telemetry.logger, own));
  return transformer;
}

async function pollPlugins(transformer: Transformer, logger: Logger, scope: Scope): Promise<void> {
  while (!scope.stopped) {
    for (const cause of await transformer.checkPlugins()) logger.log("warn", "a KMS plugin is not healthy", { cause });
    await scope.sleep(kmsStatusIntervalMs);
  }
}
