// Prometheus text for series that come and go with pods, and therefore do not belong in a process's metrics registry.

export type Labels = Readonly<Record<string, string>>;

/** A sample without a value is left out. */
export type Sample = { readonly labels: Labels; readonly value: number | undefined; readonly atMs?: number };

export function metricFamily(
  name: string,
  type: "counter" | "gauge",
  help: string,
  samples: readonly Sample[],
): string {
  const lines = samples.map(({ labels, value, atMs }) => {
    if (value === undefined) return "";
    const pairs = Object.entries(labels).map(([label, text]) => `${label}="${text.replace(/[\\"\n]/g, escaped)}"`);
    const time = atMs === undefined ? "" : ` ${Math.round(atMs)}`;
    return `${name}${pairs.length === 0 ? "" : `{${pairs.join(",")}}`} ${value}${time}\n`;
  });
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join("")}`;
}

function escaped(character: string): string {
  return character === "\n" ? "\\n" : `\\${character}`;
}
