// The vault of --encryption-provider-config, and its reload: keys are rotated by changing the file.
import { AppError, messageOf } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import { encryptionReloadMs } from "../limits.ts";
import type { ApiserverWorld } from "../world.ts";
import { type EncryptedResources, readEncryptionConfig } from "./config.ts";
import { Vault } from "./vault.ts";

export type EncryptionFlags = { readonly configFile: string | undefined; readonly reload: boolean };

/** Undefined without a configuration. Throws AppError `file.invalid` for one that is none. */
export function openVault(world: ApiserverWorld, { configFile, reload }: EncryptionFlags): Vault | undefined {
  const { ciphers, files, telemetry, scope } = world;
  if (configFile === undefined || files === undefined || ciphers === undefined) return undefined;
  const read = (source: string): readonly EncryptedResources[] => {
    const config = readEncryptionConfig(source);
    if (config.ok) return config.value;
    throw new AppError("file.invalid", `error while parsing file ${configFile}: ${config.problems.join("; ")}`);
  };
  let source = files.readFile(configFile);
  const vault = new Vault(read(source), { ...world, ciphers, rpcClient: world.kmsClient ?? world.rpcClient });
  const reloads = telemetry.metrics.counter(
    "apiserver_encryption_config_controller_automatic_reloads_total",
    "Changes of the encryption configuration that were taken or refused.",
  );
  const follow = async (own: Scope): Promise<void> => {
    while (!own.stopped) {
      await own.sleep(encryptionReloadMs);
      if (own.stopped) return;
      try {
        const fresh = files.readFile(configFile);
        if (fresh === source) continue;
        source = fresh;
        vault.use(read(fresh));
        reloads.add(1, { status: "success" });
        telemetry.logger.log("info", "loaded new encryption configuration", { file: configFile });
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        reloads.add(1, { status: "failure" });
        telemetry.logger.log("error", "the encryption configuration stays as it was", { cause: messageOf(error) });
      }
    }
  };
  if (reload) scope.run("encryption configuration", follow);
  return vault;
}
