// Checks the direction of imports between the folders of one package.
import { isTest, readSources, resolveRelative } from "./sources.ts";

/** From the bottom. A folder or top-level file may import only from earlier rows. */
export type FolderLayers = readonly (readonly string[])[];

/** Names without a layer, layers' names without a file, and imports that do not point down. `root` ends with a slash. */
export function layerViolations(root: string, layers: FolderLayers): readonly string[] {
  const sources = readSources(root).filter(({ path }) => !isTest(path));
  const unitOf = (path: string): string => path.slice(root.length).split("/")[0] ?? "";
  const layerOf = (path: string): number => layers.findIndex((layer) => layer.includes(unitOf(path)));
  const units = new Set(sources.map(({ path }) => unitOf(path)));
  const listed = new Set(layers.flat());
  return [
    ...[...units].filter((unit) => !listed.has(unit)).map((unit) => `${root}${unit} has no layer`),
    ...[...listed].filter((unit) => !units.has(unit)).map((unit) => `${root}${unit} does not exist`),
    ...sources.flatMap(({ path, imports }) =>
      imports
        .filter((specifier) => specifier.startsWith("."))
        .map((specifier) => resolveRelative(path, specifier))
        .filter((target) => unitOf(target) !== unitOf(path) && layerOf(target) >= layerOf(path))
        .map((target) => `${path} imports ${target}`),
    ),
  ];
}
