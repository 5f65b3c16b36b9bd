// Parses YAML configuration files into plain values, with a limit on aliases against alias bombs.
import { parse } from "yaml";

const aliasesMax = 100;

/** Throws an Error with the position when the text is not valid YAML. */
export function parseYaml(text: string): unknown {
  return parse(text, { maxAliasCount: aliasesMax }) as unknown;
}
