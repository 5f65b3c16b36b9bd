// Webhooks and policies from files (`staticManifestsDir`). They are in force before the server listens, cannot be changed
// through the API, and so can also guard the admission objects of the API. A directory is replaced whole or not at all.
import { invalid, type KubeObject } from "@keelson/api";
import { AppError, assert, messageOf, must } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import { admissionManifestsEveryMs } from "../limits.ts";
import type { ApiserverWorld } from "../world.ts";
import type { AdmissionPlugin } from "./admission.ts";
import { isExempt } from "./exempt.ts";
import { type ManifestFile, type ManifestPlugin, parseManifests, staticSuffix } from "./manifest-files.ts";

type ManifestWorld = Pick<ApiserverWorld, "clock" | "files" | "telemetry">;

const metricPrefix = "apiserver_manifest_admission_config_controller_automatic";
const none: readonly KubeObject[] = [];

export class AdmissionManifests {
  readonly #directories: ReadonlyMap<ManifestPlugin, string>;
  readonly #world: ManifestWorld;
  readonly #objects = new Map<ManifestPlugin, ReadonlyMap<string, readonly KubeObject[]>>();
  /** What the last look at each directory found: its files, or why they could not be read. */
  readonly #seen = new Map<ManifestPlugin, string>();

  constructor(directories: ReadonlyMap<ManifestPlugin, string>, world: ManifestWorld) {
    this.#directories = directories;
    this.#world = world;
  }

  /** The objects of one resource, in the order of their names. */
  all(resource: string): readonly KubeObject[] {
    if (this.#directories.size === 0) return none;
    assert(this.#objects.size === this.#directories.size, "manifests are loaded before the first request");
    return [...this.#objects.values()].flatMap((byResource) => byResource.get(resource) ?? none);
  }

  /** Rejects with an AppError if a directory cannot be read or has an invalid file. */
  async load(): Promise<void> {
    for (const [plugin, directory] of this.#directories) {
      const files = await this.#read(directory);
      this.#objects.set(plugin, parseManifests(plugin, files));
      this.#seen.set(plugin, JSON.stringify(files));
    }
  }

  /** Loads changed directories until the scope stops. */
  async follow(scope: Scope): Promise<void> {
    while (this.#directories.size > 0 && !scope.stopped) {
      for (const [plugin, directory] of this.#directories) await this.#reload(plugin, directory);
      await scope.sleep(admissionManifestsEveryMs);
    }
  }

  async #reload(plugin: ManifestPlugin, directory: string): Promise<void> {
    const { logger } = this.#world.telemetry;
    const before = this.#seen.get(plugin);
    let found: string | undefined;
    try {
      const files = await this.#read(directory);
      found = JSON.stringify(files);
      if (found === before) return;
      this.#objects.set(plugin, parseManifests(plugin, files));
      logger.log("info", "reloaded the admission manifests", { plugin });
      this.#record(plugin, "success");
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      found ??= messageOf(error);
      if (found === before) return;
      logger.log("error", "kept the previous admission manifests", { plugin, cause: messageOf(error) });
      this.#record(plugin, "failure");
    }
    this.#seen.set(plugin, found);
  }

  async #read(directory: string): Promise<readonly ManifestFile[]> {
    const { disk, readFile } = must(this.#world.files, "a server with an admission configuration reads files");
    const paths = (await disk.list(directory))
      .filter((name) => /\.(ya?ml|json)$/i.test(name))
      .map((name) => `${directory}/${name}`);
    return paths.map((path) => ({ path, text: readFile(path) }));
  }

  #record(plugin: ManifestPlugin, status: "success" | "failure"): void {
    const { clock, telemetry } = this.#world;
    telemetry.metrics
      .counter(`${metricPrefix}_reloads_total`, "Reloads of admission manifests.")
      .add(1, { plugin, status });
    telemetry.metrics
      .gauge(`${metricPrefix}_reload_last_timestamp_seconds`, "Time of the last reload of admission manifests.")
      .set(clock.wallMs() / 1000, { plugin, status });
  }
}

/** In messages and audit annotations, an object of the API must not pass for a manifest. */
export const reservedNames: AdmissionPlugin = {
  name: "ReservedNames",
  validate: ({ operation, kind, name }) => {
    if (operation !== "CREATE" || !isExempt(kind) || !name.endsWith(staticSuffix)) return undefined;
    const message = `Invalid value: "${name}": names ending with "${staticSuffix}" are reserved for static manifest-based configurations and cannot be managed via the API`;
    return invalid(kind, name, [{ type: "FieldValueInvalid", field: "metadata.name", message }]);
  },
};
