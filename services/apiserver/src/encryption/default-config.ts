// Reads --default-encryption-config, the file of keys that an installer generates. It is missing until a cluster has keys.
import { AppError } from "@keelson/base";
import type { Logger } from "@keelson/ports";
import type { HostFiles } from "../world.ts";
import { type EncryptedResources, readEncryptionConfig } from "./config.ts";
import type { DefaultConfig } from "./transformer.ts";

/**
 * The returned function keeps the keys that it has read if the file later vanishes or is damaged. While it has none, it
 * throws AppError `file.unreadable` or `file.invalid` for such a file, so that no Secret is written in plain text by mistake.
 */
export function followDefaultConfig(path: string, files: Pick<HostFiles, "readFile">, logger: Logger): DefaultConfig {
  let config: readonly EncryptedResources[] = [];
  let source: string | undefined;
  let reported: string | undefined;
  return () => {
    try {
      const fresh = files.readFile(path);
      if (fresh !== source) config = parse(fresh, path);
      source = fresh;
      reported = undefined;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      if (source === undefined && isMissingFile(error)) return config;
      if (source === undefined) throw error;
      if (reported !== error.message)
        logger.log("error", "failed to reload the default encryption configuration; keeping the previous one", {
          cause: error.message,
        });
      reported = error.message;
    }
    return config;
  };
}

function parse(source: string, path: string): readonly EncryptedResources[] {
  const config = readEncryptionConfig(source);
  if (config.ok) return config.value;
  // A YAML error goes on to quote the file, which holds keys.
  const problems = config.problems.map((problem) => problem.split("\n", 1).join(""));
  throw new AppError("file.invalid", `error while parsing file ${path}: ${problems.join("; ")}`);
}

function isMissingFile({ cause }: AppError): boolean {
  return (cause as { readonly code?: unknown } | undefined)?.code === "ENOENT";
}
