// Reads a profile's `plugins`: which plug-ins run at each extension point, in which order and with which weight.
// `multiPoint` changes the defaults for all points, and a point's own lists take precedence over it.
import type { SchedulingProfile } from "../profile.ts";
import { type Fields, rejectDuplicates } from "./fields.ts";

type Plugins = Pick<SchedulingProfile, "filters" | "scores">;
type Enabled = { readonly name: string; readonly weight: number };
type PluginSet = { readonly enabled: readonly Enabled[]; readonly disabled: ReadonlySet<string> };

/** Upstream's default plug-ins, in its order. */
const allNames = [
  "SchedulingGates", "PrioritySort", "NodeUnschedulable", "NodeName", "TaintToleration", "NodeAffinity", "NodePorts",
  "NodeResourcesFit", "VolumeRestrictions", "NodeVolumeLimits", "VolumeBinding", "VolumeZone", "PodTopologySpread",
  "InterPodAffinity", "DynamicResources", "DefaultPreemption", "NodeResourcesBalancedAllocation", "ImageLocality",
  "DefaultBinder", "NodeDeclaredFeatures",
]; // prettier-ignore

/** Upstream's plug-ins that may be enabled at a point where ours do nothing. */
const idleAt: Readonly<Record<string, readonly string[]>> = {
  score: ["VolumeBinding"],
  postFilter: ["DynamicResources"],
};

/** Selects from `all`, which has every plug-in with its default weight. */
export function selectPlugins(plugins: Fields, all: Plugins): Plugins & { readonly preempts: boolean } {
  const defaults = allNames.map((name) => ({ name, weight: all.scores.find((one) => one.name === name)?.weight ?? 1 }));
  const multiPoint = mergeDefaults(defaults, readSet(plugins.object("multiPoint"), allNames, []));
  const at = (point: string, names: readonly string[]): readonly Enabled[] => {
    const { enabled, disabled } = readSet(plugins.object(point), names, idleAt[point] ?? []);
    const isOwn = ({ name }: Enabled): boolean => enabled.some((own) => own.name === name);
    const inherited = disabled.has("*") ? [] : multiPoint.filter((one) => !disabled.has(one.name) && !isOwn(one));
    return [...enabled, ...inherited].filter(({ name }) => names.includes(name));
  };
  const chosen = <Plugin extends { readonly name: string }>(point: string, available: readonly Plugin[]) => {
    const names = available.map(({ name }) => name);
    return at(point, names).map(({ name, weight }) => ({ plugin: available[names.indexOf(name)] as Plugin, weight }));
  };
  if (at("queueSort", ["PrioritySort"]).length === 0) plugins.reject("queueSort", "PrioritySort must be enabled");
  if (at("bind", ["DefaultBinder"]).length === 0) plugins.reject("bind", "DefaultBinder must be enabled");
  plugins.withoutEffect(["preEnqueue"], "a pod with scheduling gates always waits");
  plugins.withoutEffect(["preFilter", "reserve", "preBind"], "these steps run for the plug-ins enabled at filter");
  plugins.withoutEffect(["preScore"], "this step runs for the plug-ins enabled at score");
  plugins.withoutEffect(["permit", "postBind"], "no plug-in has this step");
  plugins.withoutEffect(["placementGenerate", "placementScore"], "pods are scheduled one at a time");
  return {
    filters: chosen("filter", all.filters).map(({ plugin }) => plugin),
    scores: chosen("score", all.scores).map(({ plugin, weight }) => ({ ...plugin, weight })),
    preempts: at("postFilter", ["DefaultPreemption"]).length > 0,
  };
}

/** A default that is enabled again keeps its position and gets the new weight, unless it is also disabled. */
function mergeDefaults(defaults: readonly Enabled[], { enabled, disabled }: PluginSet): readonly Enabled[] {
  const kept = defaults
    .filter(({ name }) => !disabled.has("*") && !disabled.has(name))
    .map((plugin) => enabled.find(({ name }) => name === plugin.name) ?? plugin);
  return [...kept, ...enabled.filter((plugin) => !kept.includes(plugin))];
}

function readSet(set: Fields, names: readonly string[], idle: readonly string[]): PluginSet {
  const items = set.objects("enabled");
  const enabled = items.map((item) => {
    const name = item.requiredText("name");
    if (idle.includes(name)) item.withoutEffect(["name"], `${name} does nothing at this extension point`);
    else if (name !== "" && !allNames.includes(name)) item.reject("name", `there is no plug-in ${name}`);
    else if (name !== "" && !names.includes(name)) item.reject("name", `${name} does not extend this point`);
    return { name, weight: item.int("weight", 0) || 1 };
  });
  const enabledNames = enabled.map(({ name }) => name);
  rejectDuplicates(items, "name", enabledNames);
  const disabled = set.objects("disabled").map((item) => {
    const name = item.requiredText("name");
    item.int("weight", 0);
    if (name !== "*" && !allNames.includes(name)) item.withoutEffect(["name"], `there is no plug-in ${name}`);
    return name;
  });
  return { enabled, disabled: new Set(disabled) };
}
