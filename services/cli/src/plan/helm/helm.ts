// Runs the user's helm against the read-only view of the cluster, and reads the releases that it has stored.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type JsonObject, type JsonValue, listAt, numberAt, objectAt, parseJson, textAt } from "@keelson/api";
import { utf8 } from "@keelson/base";
import type { ManifestObject } from "@keelson/control/manifests";
import type { Send } from "@keelson/plan";
import { revisionsMax } from "../limits.ts";
import { invalid, parseObjects } from "../manifest-files.ts";
import { type Environment, type Outcome, runProgram, temporaryFolder } from "../programs.ts";
import { formatFlag, type HelmCommand } from "./arguments.ts";
import { type ClusterView, type Rewrite, serveClusterView } from "./cluster-view.ts";

/** One entry of a release's history. `chart` is the chart's name and version, joined by a hyphen. */
export type Revision = { readonly revision: number; readonly status: string; readonly chart: string };

/** What a Helm needs: the plan's connection, the user's environment, and the namespace of the release. */
export type HelmOptions = { readonly send: Send; readonly env: Environment; readonly namespace: string };

/** Helm 3.13 added `--dry-run=server`, without which `lookup` finds nothing. */
const oldestVersion = { major: 3, minor: 13 };

/** The user's helm. Runs must not overlap, because they share the proxy. All methods throw AppError `plan.invalid`. */
export class Helm {
  /** The major version. */
  major = 0;
  /** The version, such as `v4.2.0`. */
  version = "";
  /** A private folder that lasts as long as this object. */
  readonly folder: string;
  readonly #view: ClusterView;
  readonly #env: Environment;
  #runs = 0;

  private constructor(view: ClusterView, folder: string, env: Environment) {
    this.#view = view;
    this.folder = folder;
    this.#env = env;
  }

  /** Starts the proxy and checks helm's version. The stack ends both the proxy and the folder. */
  static async open({ send, env, namespace }: HelmOptions, cleanup: AsyncDisposableStack): Promise<Helm> {
    const folder = await temporaryFolder(cleanup);
    const view = await serveClusterView(send);
    cleanup.defer(view.close);
    // The URL is a secret, and every user of the machine can read command lines. So it goes into a private file.
    const KUBECONFIG = join(folder, "kubeconfig");
    const names = { cluster: "plan", user: "plan", namespace };
    const config = {
      "current-context": "plan",
      contexts: [{ name: "plan", context: names }],
      clusters: [{ name: "plan", cluster: { server: view.url } }],
      users: [{ name: "plan", user: {} }],
    };
    await writeFile(KUBECONFIG, JSON.stringify({ apiVersion: "v1", kind: "Config", ...config }), { mode: 0o600 });
    const others = Object.entries(env).filter(([name]) => !/^HELM_(?:KUBE|DEBUG$)/.test(name));
    const helm = new Helm(view, folder, { ...Object.fromEntries(others), KUBECONFIG, HELM_NAMESPACE: namespace });
    const version = (await helm.output(["version", "--template={{.Version}}"])).trim();
    const [major = 0, minor = 0] = version.replace(/^v/, "").split(".", 2).map(Number);
    if (!(major > oldestVersion.major || (major === oldestVersion.major && minor >= oldestVersion.minor)))
      throw invalid(`plan needs Helm ${oldestVersion.major}.${oldestVersion.minor} or later, and this is ${version}`);
    helm.major = major;
    helm.version = version;
    return helm;
  }

  /** Runs helm. Each run has its own cache of discovery, because `rewrites` may change what that says. */
  async run(words: readonly string[], rewrites: readonly Rewrite[] = []): Promise<Outcome> {
    this.#view.rewrites = rewrites;
    const outcome = await runProgram("helm", words, {
      ...this.#env,
      KUBECACHEDIR: join(this.folder, `cache-${this.#runs++}`),
    });
    return outcome.ok ? outcome : { ok: false, message: outcome.message.replaceAll(this.#view.url, "") };
  }

  /** Runs helm, and throws its error if it fails. */
  async output(words: readonly string[]): Promise<string> {
    const outcome = await this.run(words);
    if (!outcome.ok) throw invalid(`helm: ${outcome.message}`);
    return outcome.output;
  }

  /** Returns the revisions of a release, the oldest first. There are none if it does not exist. */
  async history(release: string): Promise<readonly Revision[]> {
    const outcome = await this.run(["history", `--max=${revisionsMax}`, "--output=json", "--", release]);
    if (!outcome.ok && outcome.message.endsWith("release: not found")) return [];
    if (!outcome.ok) throw invalid(`helm: ${outcome.message}`);
    const entries = listAt(jsonOf(outcome.output)).map((one) => ({
      revision: numberAt(one, "revision") ?? 0,
      status: textAt(one, "status"),
      chart: textAt(one, "chart"),
    }));
    return entries.toSorted((a, b) => a.revision - b.revision);
  }

  /** Returns the stored manifest or hooks of a revision. */
  async stored(part: "manifest" | "hooks", release: string, revision: number): Promise<readonly ManifestObject[]> {
    return objectsOf(await this.output(["get", part, `--revision=${revision}`, "--", release]));
  }

  /** Returns the values that the user gave to a revision. They may be secret. */
  async values(release: string, revision: number): Promise<JsonObject> {
    return objectAt(
      jsonOf(await this.output(["get", "values", `--revision=${revision}`, "--output=json", "--", release])),
    );
  }

  /** Returns whether a revision was written by server-side apply, which only Helm 4 knows of. */
  async wasServerSide(release: string, revision: number): Promise<boolean> {
    if (this.major < 4) return false;
    const metadata = await this.output(["get", "metadata", `--revision=${revision}`, "--output=json", "--", release]);
    return textAt(jsonOf(metadata), "applyMethod") === "ssa";
  }
}

/** Returns the words of a command with further flags. No argument can be taken for a flag. */
export function wordsOf(
  { action, args, flags }: Omit<HelmCommand, "action"> & { readonly action: string },
  ...further: readonly string[]
): readonly string[] {
  return [action, ...flags.map(formatFlag), ...further, "--", ...args];
}

/** Parses manifests that helm has printed. */
export function objectsOf(text: string): Promise<readonly ManifestObject[]> {
  return parseObjects(utf8(text), { source: "the release's manifest", isLenient: true });
}

/** Parses helm's JSON. It is the last line, after what helm prints when it pulls a chart from a registry. */
export function jsonOf(output: string): JsonValue {
  const parsed = parseJson(output.trimEnd().split("\n").at(-1) ?? "");
  if (!parsed.ok) throw invalid("helm did not print JSON");
  return parsed.value as JsonValue;
}
