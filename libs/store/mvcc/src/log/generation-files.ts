// The files of one generation of tables. Their names in the storage begin with the generation.
import type { StorageFiles } from "@keelson/ports";

export interface GenerationFiles extends StorageFiles {
  /** Where a file is in a member's data directory. */
  pathOf(name: string): string;
}

export function generationFiles(all: StorageFiles, generation: string): GenerationFiles {
  const prefix = `${generation}.`;
  return {
    get roomBytes() {
      return all.roomBytes;
    },
    list: () => all.list().flatMap((name) => (name.startsWith(prefix) ? [name.slice(prefix.length)] : [])),
    open: (name) => all.open(prefix + name),
    create: (name, parts) => all.create(prefix + name, parts),
    remove: (name) => all.remove(prefix + name),
    hold: () => all.hold(),
    pathOf: (name) => `data/log/${prefix}${name}`,
  };
}
