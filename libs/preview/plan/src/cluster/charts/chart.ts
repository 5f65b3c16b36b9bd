// How a plan asks for a chart. The caller renders it, and decides from where charts may come: a plan itself fetches nothing.
import { isJsonObject, type JsonObject, type JsonValue, parseYaml } from "@keelson/api";
import type { ManifestObject } from "@keelson/control/manifests";

/** A file or folder in a git repository. */
export type GitPath = { readonly url: string; readonly path: string };

/** A chart in a Helm repository or an OCI registry. `version` may be a range, and is empty for the latest. */
export type PublishedChart = { readonly url: string; readonly name: string; readonly version: string };

/** A chart with all that is needed to render it. Every part of it may come from a stranger's pull request. */
export type ChartRequest = {
  readonly chart: GitPath | PublishedChart;
  readonly release: string;
  readonly namespace: string;
  readonly isUpgrade: boolean;
  /** Later values override earlier ones. */
  readonly values: readonly ({ readonly inline: JsonObject } | (GitPath & { readonly isOptional: boolean }))[];
  /** These override the values, like `--set` or `--set-string`. */
  readonly parameters: readonly { readonly name: string; readonly value: string; readonly isString: boolean }[];
  /** Each has the `patches` and `images` of a kustomization. */
  readonly postRenderers: readonly JsonObject[];
};

/** `definitions` are the objects in the `crds` folders. `objects` includes the hooks. */
export type RenderedChart = {
  readonly objects: readonly ManifestObject[];
  readonly definitions: readonly ManifestObject[];
};

/** Why a chart was not rendered. It `hasFailed` if that was allowed and tried, so that the controller may fail too. */
export type Unrendered = { readonly problem: string; readonly hasFailed?: boolean };

/** The charts that the user allows. */
export type Charts = {
  /** Returns whether a local folder stands for the git repository, whose files may then be part of the change. */
  readonly isLocal: (url: string) => boolean;
  readonly render: (request: ChartRequest) => Promise<RenderedChart | Unrendered>;
  /** Whether any repository is local. */
  readonly hasFolders?: boolean;
  /** Returns the names of the files in a folder of a local repository, each with its text if it holds overrides for Argo CD. */
  readonly readFolder?: (folder: GitPath) => Promise<ReadonlyMap<string, string> | Unrendered>;
  /** Returns the allowed sources that nothing has asked for. */
  readonly unused?: () => readonly { readonly url: string; readonly isLocal: boolean }[];
};

/** Parses a document of values, which may be empty. */
export function parseValues(text: string): { readonly inline: JsonObject } | Unrendered {
  const parsed = parseYaml(text);
  const values = parsed.ok ? ((parsed.value ?? {}) as JsonValue) : undefined;
  return isJsonObject(values) ? { inline: values } : { problem: "its values are not a YAML map", hasFailed: true };
}
