// Brings one node's containerd in line with the cluster's image archives and registries file, and reports the result on its
// Node. A label on each imported image names its archive, so there is no state here to lose.
import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { writeWhole } from "@keelson/adapters/whole-file";
import { resources } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { configProblem, containerdMajorVersion } from "../containerd/check-config.ts";
import { withRegistrySection } from "../containerd/registry-section.ts";
import {
  type ImageArchive,
  type NodeImageReport,
  otherArchitecture,
  readCatalog,
  readRegistries,
  refused,
  reportAnnotation,
  type StoredRegistries,
} from "./catalog.ts";
import { importTimeoutMs, problemLengthMax, recheckEveryMs, retryEveryMs } from "./limits.ts";
import { architectureHere } from "./platforms.ts";
import { normalizeReference, referenceByDigest } from "./reference.ts";
import type { Registries } from "./registries-file.ts";
import { hostFiles, registrySection } from "./registry-config.ts";

export type ImageNode = {
  readonly name: string;
  /** containerd's. */
  readonly socket: string;
  /** Calls `use` with the path of the archive, which it first fetches if necessary. */
  readonly withArchive: (digest: string, use: (path: string) => Promise<void>) => Promise<void>;
  /** Undefined if the runtime is the host's, whose configuration is not ours to change. */
  readonly runtime: OwnRuntime | undefined;
};

export type OwnRuntime = {
  readonly configFile: string;
  /** For the hosts.toml files, as this process and as containerd see it. */
  readonly hostsDirectory: { readonly here: string; readonly inRuntime: string };
  /** Containers keep running. */
  readonly restart: () => Promise<void>;
};

export type Desired = { readonly archives: readonly ImageArchive[]; readonly registries: StoredRegistries | undefined };

const archiveLabel = "keelson.dev/archive";
/** Keeps an image from being garbage collected, from containerd 1.7 on. */
const pinnedLabel = "io.cri-containerd.pinned";

export async function readDesired(client: ApiClient): Promise<Desired> {
  return { archives: await readCatalog(client), registries: await readRegistries(client) };
}

export class NodeImages {
  readonly #node: ImageNode;
  #last: { readonly fingerprint: string; readonly untilMs: number; readonly problems: readonly string[] } | undefined;

  constructor(node: ImageNode) {
    this.#node = node;
  }

  /** Returns lines for `keelson status`. It does nothing if it has nothing new to check. */
  async sync(client: ApiClient, desired: Desired, signal: AbortSignal): Promise<readonly string[]> {
    const { name, socket } = this.#node;
    const startedMs = statSync(socket, { throwIfNoEntry: false })?.ctimeMs;
    const fingerprint = JSON.stringify([startedMs, desired.archives, desired.registries?.version]);
    if (this.#last?.fingerprint === fingerprint && performance.now() < this.#last.untilMs) return this.#last.problems;
    // First, and also while the runtime is down: its configuration may be the reason.
    const problem = await problemOf(() => this.#configure(desired.registries));
    if (startedMs === undefined) return this.#remember(fingerprint, [problem]);
    const node = await client.get(resources.nodes, name);
    if (!node.ok && node.status.code === 404) return [];
    if (!node.ok) throw refused(node.status);
    const reported = node.object.metadata.annotations?.[reportAnnotation];
    const archives =
      desired.archives.length === 0 && reported === undefined ? {} : await this.#importAll(desired.archives, signal);
    const report: NodeImageReport = {
      ...(desired.archives.length > 0 && { archives }),
      ...(desired.registries && { registries: { version: desired.registries.version, problem } }),
    };
    const text = Object.keys(report).length === 0 ? undefined : JSON.stringify(report);
    if (text !== reported && !signal.aborted) {
      const patch = { metadata: { annotations: { [reportAnnotation]: text ?? null } } };
      const patched = await client.patch(resources.nodes, name, patch, { type: "merge" });
      if (!patched.ok) throw refused(patched.status);
    }
    return this.#remember(fingerprint, [...Object.values(archives), problem]);
  }

  #remember(fingerprint: string, results: readonly string[]): readonly string[] {
    const problems = [...new Set(results)]
      .filter((one) => one !== "" && one !== otherArchitecture)
      .map((one) => `images on ${this.#node.name}: ${one}`);
    this.#last = {
      fingerprint,
      problems,
      untilMs: performance.now() + (problems.length > 0 ? retryEveryMs : recheckEveryMs),
    };
    return problems;
  }

  /** Oldest first: an import also overwrites the names that a later archive has taken over. */
  async #importAll(archives: readonly ImageArchive[], signal: AbortSignal): Promise<Record<string, string>> {
    const ctr = async (...words: string[]): Promise<string> => {
      const args = ["--address", this.#node.socket, "--namespace", "k8s.io", "images", ...words];
      try {
        return (await promisify(execFile)("ctr", args, { signal, timeout: importTimeoutMs, maxBuffer: 64 << 20 }))
          .stdout;
      } catch (error) {
        throw new AppError(
          "images.import",
          (error as { stderr?: string }).stderr?.trim().split("\n").at(-1) || messageOf(error),
        );
      }
    };
    const rows = (await ctr("list")).matchAll(new RegExp(`^(\\S+) .*${archiveLabel}=(\\w+)`, "gm"));
    const sources = new Map([...rows].map(([, reference = "", digest]) => [reference, digest]));
    const results: Record<string, string> = {};
    for (const { digest, names, references, architectures } of archives) {
      if (architectures?.includes(architectureHere) === false) {
        results[digest.slice(0, 12)] = otherArchitecture;
        continue;
      }
      const isPresent = references.every((reference) => sources.get(reference) === digest);
      const importArchive = async (path: string): Promise<void> => {
        for (const name of names) sources.delete(normalizeReference(name));
        // Without --platform, containerd also wants the 32-bit image that an index lists, which Docker does not save.
        await ctr("import", "--platform", `linux/${architectureHere}`, path).catch(() => ctr("import", path));
        const listed = (await ctr("list")).matchAll(/^(\S+) +\S+ +(sha256:\w+) /gm);
        const manifests = new Map([...listed].map(([, name, manifest]) => [name, manifest]));
        for (const name of names) {
          const reference = normalizeReference(name);
          // Charts pin images by digest, and a pod finds such an image only under that name.
          const manifest = manifests.get(name);
          const aliases = new Set([
            reference,
            manifest === undefined ? reference : referenceByDigest(reference, manifest),
          ]);
          aliases.delete(name);
          if (aliases.size > 0) await ctr("tag", "--force", name, ...aliases);
          await ctr("label", reference, `${archiveLabel}=${digest}`, `${pinnedLabel}=pinned`);
          sources.set(reference, digest);
        }
      };
      results[digest.slice(0, 12)] = isPresent
        ? ""
        : await problemOf(() => this.#node.withArchive(digest, importArchive));
    }
    // A removed image stays for the pods that use it, and is left to the kubelet's garbage collection.
    for (const reference of sources.keys())
      if (!archives.some(({ references }) => references.includes(reference)))
        await ctr("label", reference, `${archiveLabel}=`, `${pinnedLabel}=`);
    return results;
  }

  async #configure(registries: Registries | undefined): Promise<void> {
    const { runtime } = this.#node;
    if (runtime === undefined && registries === undefined) return;
    if (runtime === undefined)
      throw new AppError("images.registries", "the registries file does not apply to a runtime given by --cri-socket");
    const { configFile, hostsDirectory } = runtime;
    const before = readFileSync(configFile, "utf8");
    const config = withRegistrySection(before, registrySection(registries, hostsDirectory.inRuntime));
    const rejection = config === before ? undefined : configProblem(configFile, config);
    if (rejection !== undefined)
      throw new AppError(
        "images.registries",
        `containerd rejects the registries file, and keeps the previous one: ${rejection}`,
      );
    replaceFiles(
      hostsDirectory.here,
      registries === undefined ? new Map() : hostFiles(registries, await containerdMajorVersion()),
    );
    if (config === before) return;
    writeWhole(configFile, config);
    await runtime.restart();
  }
}

/** New files are written before old ones are removed, so that a pull never finds a registry unconfigured. */
function replaceFiles(directory: string, files: ReadonlyMap<string, string>): void {
  for (const [path, text] of files) writeWhole(join(directory, path), text);
  const kept = new Set([...files.keys()].flatMap((path) => [path, path.split("/")[0]]));
  for (const path of existsSync(directory) ? readdirSync(directory, { recursive: true, encoding: "utf8" }) : [])
    if (!kept.has(path)) rmSync(join(directory, path), { recursive: true, force: true });
}

async function problemOf(step: () => Promise<void>): Promise<string> {
  try {
    await step();
    return "";
  } catch (error) {
    return messageOf(error).slice(0, problemLengthMax) || "failed";
  }
}
