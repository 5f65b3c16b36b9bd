// The requests below /auth/, with which a browser gets the token for its WebSocket.
import { type JsonObject, textAt } from "@keelson/api";
import type { OidcClient } from "./oidc.ts";
import type { Users } from "./users.ts";

/** Throws with a message for the user. */
export async function signIn(
  path: string,
  body: JsonObject,
  users: Users,
  oidc: OidcClient | undefined,
): Promise<object> {
  const field = (name: string): string => textAt(body, name);
  if (path === "/auth/key") {
    const token = users.redeem(field("key"));
    if (token === undefined) throw new Error("the key in this address is wrong or has been used");
    return { token };
  }
  if (oidc !== undefined) {
    if (path === "/auth/start")
      return {
        url: await oidc.authorizationUrl(field("state"), field("challenge"), {
          asksConsent: body["asksConsent"] === true,
        }),
      };
    if (path === "/auth/code") return oidc.redeem(field("code"), field("verifier"));
    if (path === "/auth/refresh") return oidc.refresh(field("refreshToken"));
  }
  throw new Error("this dashboard does not offer that way to sign in");
}
