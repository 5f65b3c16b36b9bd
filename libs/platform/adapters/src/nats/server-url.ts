// The URL of a NATS server, which may hold credentials. No message repeats a URL, so no password reaches a log.
import { AppError } from "@keelson/base";

export type ServerUrl = {
  /** `HOST[:PORT]`, which is safe to print. */
  readonly address: string;
  readonly requiresTls: boolean;
  readonly login: { readonly user: string; readonly pass: string } | { readonly token: string } | undefined;
};

/** Parses `[nats://|tls://][USER:PASSWORD@|TOKEN@]HOST[:PORT]`. Throws AppError `bus.bad-settings`. */
export function parseServerUrl(text: string): ServerUrl {
  const url = URL.parse(text.includes("://") ? text : `nats://${text}`);
  if (url === null || url.host === "" || !["nats:", "tls:"].includes(url.protocol)) throw malformed();
  // An unescaped `/`, `?` or `#` in a password would make its first part the host.
  if (url.pathname.length > 1 || url.search !== "" || url.hash !== "") throw malformed();
  const server = { address: url.host, requiresTls: url.protocol === "tls:" };
  if (url.password !== "")
    return { ...server, login: { user: unescaped(url.username), pass: unescaped(url.password) } };
  return { ...server, login: url.username === "" ? undefined : { token: unescaped(url.username) } };
}

function unescaped(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw malformed();
  }
}

function malformed(): AppError {
  return new AppError(
    "bus.bad-settings",
    "a NATS URL has the form nats://[USER:PASSWORD@]HOST[:PORT], or tls://…; percent-encode , / ? # and % in a password",
  );
}
