// The rules of `--ignore`: RESOURCE[/NAME][:FIELD], where `*` matches any text and a field includes those below it.
import type { Difference } from "./differences.ts";

export type IgnoreRule = (difference: Difference) => boolean;

/** Undefined if `text` is not a rule. A resource may be written without its group. */
export function parseIgnoreRule(text: string): IgnoreRule | undefined {
  const [, resource, name = "*", field] = /^([\w.*-]+)(?:\/([^\s:/]+))?(?::\.?(.+))?$/.exec(text) ?? [];
  if (resource === undefined) return undefined;
  const object = new RegExp(`^${glob(resource.toLowerCase())}(?:\\.\\S+)? (?:[^/]+/)?${glob(name)}$`);
  const path = field === undefined ? /^/ : new RegExp(`^${glob(field)}(?:$|[.[])`);
  return (difference) => object.test(difference.object) && path.test(difference.field);
}

function glob(pattern: string): string {
  return pattern.replaceAll(/\*+|\W/g, (found) => (found.startsWith("*") ? ".*" : `\\${found}`));
}
