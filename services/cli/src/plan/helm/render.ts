// Renders a chart with helm's own dry run of the user's command, and finds the values that it generates again each time.
import { type JsonObject, objectAt, objectsAt, textAt } from "@keelson/api";
import type { ManifestObject } from "@keelson/control/manifests";
import { changedPaths, formatPath } from "@keelson/history";
import type { Caveat } from "@keelson/plan/report";
import { invalid } from "../manifest-files.ts";
import type { HelmCommand } from "./arguments.ts";
import type { Rewrite } from "./cluster-view.ts";
import { Decoys, isSecret, secretValues, withRealValues } from "./decoys.ts";
import { type Helm, jsonOf, objectsOf, wordsOf } from "./helm.ts";

/** The release that a command would make. */
export type Rendered = {
  readonly release: string;
  readonly objects: readonly ManifestObject[];
  readonly hooks: readonly ManifestObject[];
  readonly isServerSide: boolean;
  /** What it is made from: the chart, and the values that the user gives it, which may be secret. */
  readonly source: { readonly name: string; readonly version: string; readonly values: JsonObject };
};

/** `previous` is the manifest that the command replaces. `discovery` adds the kinds that it defines first. */
export type RenderOptions = { readonly previous: readonly ManifestObject[]; readonly discovery: Rewrite };

/** Renders up to three times: with decoys for the Secrets that it reads, again to compare, and with the real values. */
export async function render(
  helm: Helm,
  command: HelmCommand,
  { previous, discovery }: RenderOptions,
): Promise<Rendered & { readonly caveats: readonly Caveat[] }> {
  const decoys = new Decoys(previous);
  const words = wordsOf(command, "--dry-run=server", "--output=json");
  const withDecoys = async (): Promise<Rendered> => {
    const outcome = await helm.run(words, [discovery, decoys.rewrite]);
    if (outcome.ok) return renderedOf(outcome.output);
    const isFromTemplate = decoys.isUsed && /template|execution error/.test(outcome.message);
    const remark = isFromTemplate ? " (The Secrets that the chart looked up had decoys for values.)" : "";
    throw invalid(`helm: ${outcome.message}${remark}`);
  };
  const first = await withDecoys();
  const caveats = previous.length === 0 ? [] : generatedValues(first, await withDecoys(), previous);
  if (!decoys.isUsed) return { ...first, caveats };
  const outcome = await helm.run(words, [discovery]);
  const real = outcome.ok ? await renderedOf(outcome.output).catch(() => undefined) : undefined;
  if (real === undefined)
    throw invalid(
      "helm fails with the real values of the Secrets that the chart looks up. Its message may hold them; to see it, run helm with --dry-run=server",
    );
  const [realById, previousById] = [[...real.objects, ...real.hooks], previous].map(byId) as [ById, ById];
  const merge = (decoyed: ManifestObject): ManifestObject =>
    withRealValues({ decoyed, real: realById.get(idOf(decoyed)), previous: previousById.get(idOf(decoyed)) });
  const isAlike =
    real.objects.length === first.objects.length &&
    real.objects.every(({ kind }, at) => kind === first.objects[at]?.kind);
  const message =
    "Which objects the chart renders depends on the values of Secrets, and the plan was made with decoys for those.";
  return {
    ...first,
    objects: first.objects.map(merge),
    hooks: first.hooks.map(merge),
    caveats: [...caveats, ...(isAlike ? [] : [{ topic: "incomplete", message } as const])],
  };
}

async function renderedOf(output: string): Promise<Rendered> {
  const release = jsonOf(output);
  const hooks = objectsAt(release, "hooks").map((hook) => textAt(hook, "manifest"));
  return {
    release: textAt(release, "name"),
    objects: await objectsOf(textAt(release, "manifest")),
    hooks: await objectsOf(hooks.join("\n---\n")),
    isServerSide: textAt(release, "apply_method") === "ssa",
    source: {
      name: textAt(release, "chart", "metadata", "name"),
      version: textAt(release, "chart", "metadata", "version"),
      values: objectAt(release, "config"),
    },
  };
}

type ById = ReadonlyMap<string, ManifestObject>;

function idOf({ kind, metadata }: ManifestObject): string {
  return `${kind}/${metadata.namespace ?? ""}/${metadata.name}`;
}

function byId(objects: readonly ManifestObject[]): ById {
  return new Map(objects.map((object) => [idOf(object), object]));
}

/** What differs between two renderings comes from `randAlphaNum`, `genCA`, `now` or the like, and changes in every upgrade. */
function generatedValues(first: Rendered, second: Rendered, previous: readonly ManifestObject[]): readonly Caveat[] {
  const again = byId([...second.objects, ...second.hooks]);
  const existing = byId(previous);
  const isRewritten = (hook: ManifestObject): boolean =>
    isSecret(hook) && textAt(hook as JsonObject, "metadata", "annotations", "helm.sh/hook").includes("-upgrade");
  const objects = [...first.objects.filter((object) => existing.has(idOf(object))), ...first.hooks.filter(isRewritten)];
  return objects.flatMap((object): readonly Caveat[] => {
    const other = again.get(idOf(object));
    if (other === undefined) return [];
    const name = `${object.kind.toLowerCase()}/${object.metadata.name}`;
    if (!isSecret(object)) {
      const paths = changedPaths(object as JsonObject, other as JsonObject).map(formatPath);
      return paths.length === 0
        ? []
        : [{ topic: "input", message: `The chart generates ${paths.join(", ")} of ${name} again in each upgrade.` }];
    }
    const [values, others] = [secretValues(object as JsonObject), secretValues(other as JsonObject)];
    const keys = [...values.keys()].filter((key) => values.get(key) !== others.get(key));
    const message = `The chart generates ${keys.join(", ")} of ${name} again in each upgrade. Whatever has stored the old value, such as a database, will no longer agree with it.`;
    return keys.length === 0 ? [] : [{ topic: "input", message, isUnknown: true }];
  });
}
