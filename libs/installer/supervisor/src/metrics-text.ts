// Reads single values out of Prometheus text: enough to show roles and revisions.

/** The first sample of `name` whose labels contain `label` (any when undefined). */
export function sampleOf(text: string, name: string, label?: string): number | undefined {
  for (const line of text.split("\n")) {
    if (!line.startsWith(name)) continue;
    const match = /^([a-zA-Z_:][a-zA-Z0-9_:]*)(\{[^}]*\})? (\S+)/.exec(line);
    if (match?.[1] !== name) continue;
    if (label !== undefined && match[2]?.includes(label) !== true) continue;
    return Number(match[3]);
  }
  return undefined;
}

/** The values of `label` in the series of `name`, which has no other label. */
export function labelValuesOf(text: string, name: string, label: string): string[] {
  const head = `${name}{${label}="`;
  return text
    .split("\n")
    .filter((line) => line.startsWith(head))
    .map((line) => line.slice(head.length, line.lastIndexOf('"}')))
    .map((value) => value.replaceAll(/\\(.)/g, (_, escaped: string) => (escaped === "n" ? " " : escaped)));
}
