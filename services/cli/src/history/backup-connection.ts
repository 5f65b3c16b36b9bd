// `--backup`: restores a backup into a temporary store member, and serves its history from this process.
import { createNodeCiphers } from "@keelson/adapters/ciphers";
import { createNodeDisk } from "@keelson/adapters/node";
import { fetchSource } from "@keelson/backup";
import { keyringFileName } from "@keelson/components/encryption";
import { createBackupServer, type RecordedWorld } from "@keelson/service-apiserver";
import type { CommandContext } from "../command.ts";
import { type BackupRequest, scratchDirectoryOf, sourceRequestOf } from "../with-backup.ts";
import type { Connection } from "./connection.ts";
import { printable } from "./output.ts";
import { connectToOwnServer } from "./recorded-connection.ts";
import { startBackupMember } from "./backup-member.ts";

/** What the API server calls the two files, which are not on the disk. */
const ownConfigName = "the backup's encryption configuration";
const keyringName = `the backup's ${keyringFileName}`;

export async function connectToBackup(request: BackupRequest, { err }: CommandContext): Promise<Connection> {
  // Exiting removes the plaintext; being killed by the signal would not. A command that listens too ends by itself.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.prependListener(signal, () => (process.listenerCount(signal) === 1 ? process.exit(1) : undefined));
  const directory = scratchDirectoryOf(request);
  const backup = await fetchSource(sourceRequestOf(request), directory);
  for (const warning of backup.warnings) err(`warning: ${printable(warning)}\n`);
  const member = await startBackupMember(backup, directory).finally(() => backup.dispose());
  const close = async (): Promise<void> => member[Symbol.asyncDispose]();
  try {
    const [configuration] = Object.values(backup.manifest?.files ?? {});
    const keyring = backup.manifest?.pki[keyringFileName];
    const texts = { [ownConfigName]: configuration, [keyringName]: keyring };
    const decryption = (configuration ?? keyring) === undefined ? undefined : await decryptionWith(texts);
    const restored = {
      ...member,
      encryptionConfigFile: configuration === undefined ? undefined : ownConfigName,
      defaultEncryptionConfigFile: keyring === undefined ? undefined : keyringName,
    };
    return await connectToOwnServer(
      (world, token) => createBackupServer({ ...world, ...decryption }, restored, token),
      { release: close },
    );
  } catch (error) {
    await close();
    throw error;
  }
}

async function decryptionWith(
  texts: Readonly<Record<string, string | undefined>>,
): Promise<Pick<RecordedWorld, "ciphers" | "files" | "kmsClient">> {
  const { createGrpcJsClient } = await import("@keelson/adapters/grpc-js");
  const files = { disk: createNodeDisk(), readFile: (name: string) => texts[name] ?? "", print: () => undefined };
  return { files, ciphers: createNodeCiphers(), kmsClient: createGrpcJsClient() };
}
