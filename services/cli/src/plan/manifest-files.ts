// Reads what `-f` and `-k` name, as kubectl does: files, folders, standard input, and Kustomize folders. For input that is
// meant for another flag or command, the error says which.
import { createReadStream } from "node:fs";
import { readdir, stat, writeFile } from "node:fs/promises";
import { basename, delimiter, dirname, join, resolve } from "node:path";
import { AppError, concatBytes, documentText, messageOf, utf8 } from "@keelson/base";
import { type ManifestObject, parseManifest } from "@keelson/control/manifests";
import { inputBytesMax } from "./limits.ts";
import { type Environment, runProgram, temporaryFolder } from "./programs.ts";

/** The objects of the input. `isFromHelm` is true if `helm template` has printed some of them. */
export type Input = { readonly objects: readonly ManifestObject[]; readonly isFromHelm: boolean };

/** `isLenient` is that of `parseManifest`. */
export type ReadOptions = { readonly isRecursive?: boolean; readonly isLenient?: boolean };

const kustomizationFile = /^(?:kustomization\.ya?ml|Kustomization)$/;
/** Argo CD merges these files of a folder into the source of an Application. */
export const overrideFile = /^\.argocd-source(?:-.+)?\.yaml$/;
const useHelm = "use keelson plan helm upgrade RELEASE CHART, with the flags that you give to helm";

/** Reads the paths in their order, and a folder's files by name. Throws AppError `plan.invalid`. */
export async function readManifests(paths: readonly string[], options: ReadOptions = {}): Promise<Input> {
  const objects: (readonly ManifestObject[])[] = [];
  let isFromHelm = false;
  for (const path of paths) {
    if (/^https?:\/\//i.test(path)) throw invalid(`${path}: URLs are not fetched; pipe the file into -f -`);
    for (const file of path === "-" ? [path] : await orUnreadable(filesAt(path, options.isRecursive === true))) {
      if (options.isLenient === true && overrideFile.test(basename(file))) continue;
      const bytes = await readInput(file);
      objects.push(await parseObjects(bytes, { ...options, source: file === "-" ? "standard input" : file }));
      isFromHelm ||= isHelmOutput(documentText(bytes) ?? "");
    }
  }
  return { objects: objects.flat(), isFromHelm };
}

/** Whether `helm template` has printed the manifests. */
export function isHelmOutput(manifests: string): boolean {
  return /^# Source: \S+\/templates\//m.test(manifests);
}

/** Reads a file, a pipe, or standard input for `-`. Throws AppError `plan.invalid`. */
export function readInput(file: string): Promise<Uint8Array> {
  const read = async (): Promise<Uint8Array> => {
    const pieces: Uint8Array[] = [];
    let length = 0;
    for await (const piece of (file === "-" ? process.stdin : createReadStream(file)) as AsyncIterable<Uint8Array>) {
      length += piece.length;
      if (length > inputBytesMax) throw invalid(`${file} has more than ${inputBytesMax} bytes`);
      pieces.push(piece);
    }
    return concatBytes(pieces);
  };
  return orUnreadable(read());
}

/** Parses manifests that came from `source`. Throws AppError `plan.invalid`. */
export async function parseObjects(
  bytes: Uint8Array,
  { source, isLenient = false }: ReadOptions & { readonly source: string },
): Promise<readonly ManifestObject[]> {
  const parsed = await parseManifest(bytes, () => Promise.resolve(), { isLenient });
  if ("objects" in parsed) return parsed.objects;
  const text = documentText(bytes) ?? "";
  const isRelease = /^(?:MANIFEST:|manifest: \|)|"first_deployed":/m.test(text);
  if (isRelease) throw invalid(`${source} is Helm's description of a release, not its manifests; ${useHelm}`);
  if (/^kind: *"?(?:Kustomization|Component)\b/m.test(text) && text.includes("kustomize.config.k8s.io/"))
    throw invalid(`${source} is a Kustomize file; give its folder to -k`);
  const hint = /\{\{-? *(?:\.|if |include |range |with )/.test(text)
    ? `. It looks like a chart's template; ${useHelm}`
    : "";
  throw invalid(`${source}: ${parsed.problem}${hint}`);
}

async function filesAt(path: string, isRecursive: boolean): Promise<readonly string[]> {
  if (!(await stat(path)).isDirectory()) {
    rejectOtherTools(path);
    return [path];
  }
  const entries = (await readdir(path, { withFileTypes: true })).sort((a, b) => (a.name < b.name ? -1 : 1));
  for (const { name } of entries) if (!name.endsWith(".tgz")) rejectOtherTools(join(path, name));
  const files: (readonly string[])[] = [];
  for (const entry of entries) {
    const inner = join(path, entry.name);
    if (entry.isDirectory()) files.push(isRecursive ? await filesAt(inner, true) : []);
    else if (/\.(?:ya?ml|json)$/.test(entry.name)) files.push([await regularFile(inner)]);
  }
  return files.flat();
}

function rejectOtherTools(file: string): void {
  const name = basename(file);
  if (kustomizationFile.test(name)) throw invalid(`${dirname(file)} is a Kustomize folder; use -k ${dirname(file)}`);
  if (name === "Chart.yaml") throw invalid(`${dirname(file)} is a Helm chart; ${useHelm}`);
  if (name.endsWith(".tgz")) throw invalid(`${file} is an archive; if it is a Helm chart, ${useHelm}`);
}

/** A link in a folder may lead to a device or a pipe, which would never end. */
async function regularFile(path: string): Promise<string> {
  if (!(await stat(path)).isFile()) throw invalid(`${path} is not a regular file`);
  return path;
}

const remoteBase = "keelson-plan-fetches-no-remote-base";

/**
 * Builds a Kustomize folder with `kubectl kustomize`, which runs no plug-in and no helm unless a flag asks for it. For a remote
 * base it would run git with the folder's URL, so it finds a git that only fails. Throws AppError `plan.invalid`.
 */
export async function buildKustomization(folder: string, env: Environment, options: ReadOptions = {}): Promise<Input> {
  if (!(await orUnreadable(stat(folder))).isDirectory()) throw invalid(`-k takes a folder, and ${folder} is none`);
  await using cleanup = new AsyncDisposableStack();
  const programs = await temporaryFolder(cleanup);
  await writeFile(join(programs, "git"), `#!/bin/sh\necho ${remoteBase} >&2\nexit 1\n`, { mode: 0o700 });
  // Where the temporary folder may hold no programs, the real git is found, and GIT_ALLOW_PROTOCOL stops it.
  const guarded = { ...env, PATH: programs + delimiter + (env["PATH"] ?? ""), GIT_ALLOW_PROTOCOL: "none" };
  // Some distributions of kubectl ask the cluster for its version, and would run the kubeconfig's plug-in for that.
  const built = await runProgram("kubectl", ["kustomize", resolve(folder)], { ...guarded, KUBECONFIG: "/dev/null" });
  if (built.ok)
    return { objects: await parseObjects(utf8(built.output), { ...options, source: folder }), isFromHelm: false };
  const needsProgram = new RegExp(`${remoteBase}|/git |--enable-helm|external plugins disabled`).test(built.message);
  if (!needsProgram) throw invalid(`kubectl kustomize ${folder}: ${built.message}`);
  throw invalid(
    `${folder} needs a remote base, a chart or a plug-in, and plan runs no program that a file names. If you trust it, pipe the output of kustomize build into -f -`,
  );
}

function orUnreadable<Result>(reading: Promise<Result>): Promise<Result> {
  return reading.catch((error: unknown) => Promise.reject(invalid(messageOf(error))));
}

/** Returns the error for input that cannot be planned. */
export function invalid(message: string): AppError {
  return new AppError("plan.invalid", message);
}
