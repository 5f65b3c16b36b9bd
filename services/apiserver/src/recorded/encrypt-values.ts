// Encrypts values as a server would, for a command that fills a new store before any server runs.
import type { EncryptedResources } from "../encryption/config.ts";
import type { KmsTools } from "../encryption/kms-provider.ts";
import { Transformer } from "../encryption/transformer.ts";
import { offline } from "../offline-world.ts";

/** `config` must name no KMS plugin. The value of a resource that it does not name is returned as it is. */
export function encrypterOf(
  config: readonly EncryptedResources[],
  tools: Omit<KmsTools, "rpcClient">,
): Pick<Transformer, "encrypt"> {
  return new Transformer(config, { ...tools, rpcClient: offline.rpcClient });
}
