// The messages on the WebSocket between a browser tab and the dashboard's server, as JSON.

export type BrowserMessage =
  /** The first message. */
  | { readonly type: "hello"; readonly token: string }
  /** The answer to `expired`. */
  | { readonly type: "renew"; readonly token: string }
  | { readonly type: "start"; readonly id: number; readonly operation: string; readonly parameters: object }
  | { readonly type: "input"; readonly id: number; readonly input: unknown }
  | { readonly type: "cancel"; readonly id: number };

/** `disconnected` is set by the browser itself. `not-saved`: a file or a recording does not hold what was asked for. */
export type FailureReason = "disconnected" | "cluster-down" | "recorder-down" | "no-history" | "not-saved";

/** `status` is the API server's, or 0 if it gave none. */
export type Failure = { readonly status: number; readonly message: string; readonly reason?: FailureReason };

/** True for an answer that is as current as a result: the data is forbidden, or does not exist. */
export function isRefusal({ status, reason }: Failure): boolean {
  const isRejected = status >= 400 && status < 500 && status !== 401 && status !== 429;
  return isRejected || reason === "no-history" || reason === "not-saved";
}

export type ServerMessage =
  | { readonly type: "welcome" }
  /** Sent every few seconds, so that a browser notices a dead connection. */
  | { readonly type: "heartbeat" }
  /** The API server no longer accepts the token. Operations wait a while for a new one. */
  | { readonly type: "expired" }
  | { readonly type: "result"; readonly id: number; readonly result: unknown }
  | { readonly type: "failure"; readonly id: number; readonly failure: Failure }
  | { readonly type: "end"; readonly id: number };

export const heartbeatMs = 3_000;

/** The WebSocket close code for a token that is not, or no longer, accepted. */
export const unauthorizedCode = 4401;

/** How users sign in: with the key in the printed address, with a bearer token, or also through an OpenID provider. */
export type SignInMethod = "key" | "token" | "oidc";

export type Tokens = {
  readonly token: string;
  readonly refreshToken?: string | undefined;
  /** The provider has withheld the refresh token. OpenID Connect lets it insist on a sign-in with `prompt=consent`. */
  readonly needsConsent?: true;
};
