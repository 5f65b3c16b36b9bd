// Tries the files that flags name without starting their processes: whether those would accept them, and whether an
// encryption configuration decrypts the stored objects. The processes' own readers are loaded only when they are needed.
import { X509Certificate } from "node:crypto";
import { resolve } from "node:path";
import { createNodeCiphers } from "@keelson/adapters/ciphers";
import { createNodeClock, createNodeEntropy } from "@keelson/adapters/node";
import { AppError, documentText, lossyDocumentText } from "@keelson/base";
import type { StoredValue, ValueGroup } from "@keelson/service-apiserver/check-files";
import { type FlagFile, isProvidedFile } from "./find-files.ts";

/** Each list holds sentences. A cluster is proved to start only if `problems` and `unknown` are both empty. */
export type ClusterCheck = {
  readonly proved: readonly string[];
  readonly problems: readonly string[];
  readonly unknown: readonly string[];
};

/**
 * Tries to read `entries` as an API server would that has the user's encryption configuration, if any, and `keyring`, the
 * text of the file of generated keys.
 */
export async function checkStoredObjects(
  configuration: Uint8Array | undefined,
  entries: Iterable<StoredValue> | AsyncIterable<StoredValue>,
  keyring?: string,
): Promise<ClusterCheck> {
  const { checkDecryption, readEncryptionConfig } = await import("@keelson/service-apiserver/check-files");
  const config = configuration && readEncryptionConfig(documentText(configuration) ?? "");
  const generated = keyring === undefined ? undefined : readEncryptionConfig(keyring);
  if (config?.ok === false || generated?.ok === false)
    return {
      proved: [],
      problems: ["no Secret can be read, since the encryption configuration is invalid"],
      unknown: [],
    };
  const tools = { ciphers: createNodeCiphers(), entropy: createNodeEntropy(), clock: createNodeClock() };
  const { decrypted, unreadable, untried } = await checkDecryption(config?.value ?? [], entries, {
    ...tools,
    defaultConfig: generated?.value,
  });
  const describe = ({ count, firstKey, provider }: ValueGroup): string =>
    `${count === 1 ? `${firstKey} is` : `${count} objects, such as ${firstKey}, are`} ` +
    (provider === "identity" ? "not encrypted" : `encrypted with ${provider}`);
  const cause = ({ provider }: ValueGroup): string => {
    if (config === undefined && generated === undefined) return "";
    return `, and the encryption configuration ${provider === "identity" ? "lacks the provider identity" : "lacks that key"}`;
  };
  return {
    proved:
      decrypted > 0 && unreadable.length === 0
        ? [`its keys decrypt ${decrypted} encrypted object${decrypted === 1 ? "" : "s"}`]
        : [],
    problems: unreadable.map((group) => describe(group) + cause(group)),
    unknown: untried.map((group) => `${describe(group)}, which only that KMS plugin can decrypt`),
  };
}

/** Returns why a process would not start with these files. Those that cannot be read are left to the caller. */
export async function flagFileProblems(files: readonly FlagFile[]): Promise<readonly string[]> {
  const { configFileProblem } = await import("@keelson/service-apiserver/check-files");
  const problems: string[] = [];
  for (const [flag, [named]] of Map.groupBy(files, (file) => file.flag)) {
    if (named?.content === undefined) continue;
    const readFile = (path: string): string => textAmong(files, path);
    const [process, name = ""] = flag.split(".");
    const problem =
      certificateProblem(named) ??
      (process === "apiserver" ? configFileProblem(name, named.path, readFile) : undefined) ??
      (process === "scheduler" && name === "config" ? await schedulerProblem(named.path, readFile) : undefined);
    if (problem !== undefined) problems.push(`${flag}: ${problem}`);
  }
  return problems;
}

/** Throws AppError `file.unreadable`. */
function textAmong(files: readonly FlagFile[], path: string): string {
  const content = files.find((file) => file.path === resolve("/", path))?.content;
  if (content !== undefined) return lossyDocumentText(content);
  if (isProvidedFile(resolve("/", path))) return "";
  throw new AppError("file.unreadable", `it needs ${path}, which is missing`);
}

function certificateProblem({ flag, path, content }: FlagFile): string | undefined {
  if (content === undefined || !/(ca-?file|cert-?file|certificate|certificate-authority)$/.test(flag)) return undefined;
  try {
    void new X509Certificate(documentText(content) ?? content);
    return undefined;
  } catch {
    return `${path} holds no certificate`;
  }
}

async function schedulerProblem(path: string, readFile: (path: string) => string): Promise<string | undefined> {
  const { parseSchedulerConfig } = await import("@keelson/service-scheduler");
  const parsed = parseSchedulerConfig(["--kubeconfig=none", `--config=${path}`], {}, readFile);
  return parsed.ok ? undefined : parsed.problems.join("; ");
}
