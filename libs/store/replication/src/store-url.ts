// The URLs at which a member listens and is dialled: `http(s)://host:port` and `unix(s)://path`.

export type StoreUrl = {
  /** As given. */
  readonly text: string;
  readonly secure: boolean;
  /** `host:port`, or `unix:/path`, as listeners and clients take it. */
  readonly address: string;
};

/** Undefined when malformed. */
export function parseStoreUrl(text: string): StoreUrl | undefined {
  const unix = /^(unixs?):(?:\/\/)?(.+)$/.exec(text);
  if (unix !== null) return { text, secure: unix[1] === "unixs", address: `unix:${unix[2]}` };
  const tcp = /^(https?):\/\/(\[[0-9a-f:.]+(?:%25[\w.-]+)?\]|[a-z0-9._-]*):(\d{1,5})\/?$/i.exec(text);
  if (tcp === null || Number(tcp[3]) > 65_535) return undefined;
  const host = tcp[2]?.replace("%25", "%") || "0.0.0.0";
  return { text, secure: tcp[1]?.toLowerCase() === "https", address: `${host}:${tcp[3]}` };
}

/** Where to dial a member. The membership may hold any text, which is then taken as a plain address. */
export function dialTargetOf(url: string): StoreUrl {
  return (
    parseStoreUrl(url) ?? { text: url, secure: /^https:/i.test(url), address: url.replace(/^https?:\/\/|\/.*$/gi, "") }
  );
}
