// Hostnames of listeners and routes. `*.example.com` covers one or more labels, and the empty string covers every name.

export function covers(pattern: string, name: string): boolean {
  return pattern === "" || pattern === name || (pattern.startsWith("*.") && name.endsWith(pattern.slice(1)));
}

/** The hostnames under which a route is served by a listener; none if the two have no name in common. */
export function intersect(listener: string, route: readonly string[]): readonly string[] {
  if (route.length === 0) return [listener];
  const common = route.flatMap((name) => (covers(listener, name) ? name : covers(name, listener) ? listener : []));
  return [...new Set(common)];
}

/** Every pattern that covers `name`, the most specific first. */
export function patternsOf(name: string): readonly string[] {
  const patterns = name === "" ? [] : [name];
  for (let dot = name.indexOf(".", 1); dot >= 0; dot = name.indexOf(".", dot + 1)) patterns.push(`*${name.slice(dot)}`);
  return [...patterns, ""];
}

/** The name in a Host header. */
export function nameOfHost(host: string): string {
  return host.toLowerCase().replace(/:\d*$/, "").replace(/\.$/, "");
}
