// The HTTP proxy for image pulls, from the usual variables. With the prefix CONTAINERD_, as in k3s, they apply to nothing else.

type Env = Readonly<Record<string, string | undefined>>;

/** The variables for containerd. Go reads both spellings, so each is set to the same value. */
export function pullProxyEnvironment(env: Env): Record<string, string> {
  const entries = ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"].flatMap((name) => {
    const value = env[`CONTAINERD_${name}`] ?? env[name] ?? env[name.toLowerCase()];
    return value === undefined ? [] : [name, name.toLowerCase()].map((spelling) => [spelling, value] as const);
  });
  return Object.fromEntries(entries);
}
