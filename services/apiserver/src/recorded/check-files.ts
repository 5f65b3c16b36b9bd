// Reads the files that an API server's flags name with the server's own readers, but without starting one. Commands use
// it to learn whether a server would start with a backup's files, or with files that are about to be distributed.
import { readAuditPolicy } from "@keelson/audit";
import { AppError } from "@keelson/base";
import { loadKubeconfig } from "@keelson/control";
import { readAdmissionFile } from "../admission/config-file.ts";
import { readAuthorizationFile } from "../auth/authorization-config.ts";
import { readAuthenticationFile } from "../auth/tokens/config.ts";
import { readEgressRoutes } from "../egress/selector.ts";
import { readEncryptionConfig } from "../encryption/config.ts";
import { validConfig } from "../valid-config.ts";

export { checkDecryption, type StoredValue, type ValueGroup } from "./check-decryption.ts";
export { encrypterOf } from "./encrypt-values.ts";
export { readEncryptionConfig };

type ReadFile = (path: string) => string;

const readers: Readonly<Record<string, (path: string, readFile: ReadFile) => unknown>> = {
  "admission-control-config-file": readAdmissionFile,
  "audit-policy-file": (path, readFile) => validConfig(path, readAuditPolicy(readFile(path))),
  "audit-webhook-config-file": loadKubeconfig,
  "authentication-config": (path, readFile) => validConfig(path, readAuthenticationFile(readFile(path))),
  "authentication-token-webhook-config-file": loadKubeconfig,
  "authorization-config": (path, readFile) => {
    for (const step of validConfig(path, readAuthorizationFile(readFile(path))))
      if (step.mode === "Webhook") loadKubeconfig(step.webhook.configFile, readFile);
  },
  "authorization-webhook-config-file": loadKubeconfig,
  "egress-selector-config-file": readEgressRoutes,
  "encryption-provider-config": (path, readFile) => validConfig(path, readEncryptionConfig(readFile(path))),
};

/**
 * Returns why the server would reject the file of a flag, or undefined. A flag whose file is not a configuration, such as
 * a certificate, is not checked. `readFile` throws an AppError for a file that it lacks.
 */
export function configFileProblem(flag: string, path: string, readFile: ReadFile): string | undefined {
  try {
    if (Object.hasOwn(readers, flag)) readers[flag]?.(path, readFile);
    return undefined;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    // A YAML error goes on to quote the file, which may hold a key.
    return error.message.split("\n", 1).join("");
  }
}
