// The options of a NATS connection, and their translation for the client library.
import type { Logger } from "@keelson/ports";
import type { ConnectionOptions, TlsOptions } from "nats";
import { natsLimits } from "./limits.ts";
import { natsAuthenticator } from "./nkey.ts";
import type { ServerUrl } from "./server-url.ts";

export type NatsCredentials =
  /** Only what the server's URL or the client certificate says. */
  | { readonly kind: "none" }
  /** Seed of an NKEY user, `SU…`. */
  | { readonly kind: "nkey"; readonly seed: string }
  /** The two parts of a credentials file. */
  | { readonly kind: "jwt"; readonly jwt: string; readonly seed: string }
  | { readonly kind: "password"; readonly user: string; readonly password: string };

/** The contents are PEM. Without a CA, the server is verified against Node's roots. */
type NatsTls = {
  readonly ca?: string;
  /** This file is read for each connection. */
  readonly caFile?: string;
  readonly certificate?: string;
  readonly key?: string;
};

export interface NatsOptions {
  /** The URLs of all servers, as `parseServerUrl` reads them. */
  readonly servers: readonly string[];
  /** Service name: connection name and inbox prefix `_INBOX_<service>`. */
  readonly service: string;
  readonly credentials: NatsCredentials;
  /** Undefined: TLS only if the URL or the server requires it. */
  readonly tls: NatsTls | undefined;
  /** Returns the current credentials before each connection. If it throws, that attempt fails. */
  readonly reload?: () => Pick<NatsOptions, "credentials" | "tls">;
  readonly logger: Logger;
}

/** The options for one attempt to connect to `server`. */
export function connectionOptions(options: NatsOptions, server: ServerUrl, inboxPrefix: string): ConnectionOptions {
  const { credentials, tls } = options.reload?.() ?? options;
  return {
    servers: [server.address],
    name: `keelson-${options.service}`,
    inboxPrefix,
    ...(server.login ?? loginOptions(credentials)),
    tls: tls === undefined && !server.requiresTls ? null : libraryTls(tls ?? {}),
    timeout: natsLimits.connectTimeoutMs,
    reconnect: false,
    pingInterval: options.servers.length > 1 ? natsLimits.pingIntervalMs : natsLimits.soleServerPingIntervalMs,
    maxPingOut: natsLimits.pingsUnansweredMax,
    ignoreClusterUpdates: true,
    noAsyncTraces: true,
  };
}

function loginOptions(credentials: NatsCredentials): ConnectionOptions {
  switch (credentials.kind) {
    case "none":
      return {};
    case "nkey":
      return { authenticator: natsAuthenticator(credentials.seed) };
    case "jwt":
      return { authenticator: [natsAuthenticator(credentials.seed), () => ({ jwt: credentials.jwt })] };
    case "password":
      return { user: credentials.user, pass: credentials.password };
  }
}

function libraryTls({ certificate, ...rest }: NatsTls): TlsOptions {
  return certificate === undefined ? rest : { ...rest, cert: certificate };
}
