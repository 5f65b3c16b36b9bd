// TokenReview: authenticates a bearer token for another server.
import { badRequest, childAt, type KubeObject, stringAt, stringsAt } from "@keelson/api";
import { withField } from "@keelson/rest";
import { authenticated, authenticateToken, type AuthenticatorOptions } from "../../auth/authenticate.ts";
import type { TokenAuthenticator } from "../../auth/service-account-tokens.ts";
import { type Answer, answerFailure, answerObject } from "../../request/answer.ts";
import type { RequestContext } from "../../request/request-context.ts";
import { reviewHandlers } from "../../rest/review.ts";
import { userInfoOf } from "./user-info.ts";

export type TokenReviewParts = {
  readonly authenticator: AuthenticatorOptions;
  readonly config: { readonly apiAudiences: readonly string[] };
  readonly tokens: TokenAuthenticator;
};

export const tokenReviewHandlers = reviewHandlers(tokenAnswer);

async function tokenAnswer(parts: TokenReviewParts, _context: RequestContext, asked: KubeObject): Promise<Answer> {
  const spec = childAt(asked, "spec");
  const token = stringAt(spec, "token");
  if (token === "") return answerFailure(badRequest("token is required for TokenReview in authentication"));
  const audiences = stringsAt(spec, "audiences");
  const result =
    audiences.length > 0
      ? await parts.tokens.authenticate(token, audiences)
      : await authenticateToken(token, parts.authenticator);
  const status = result.ok
    ? {
        authenticated: true,
        user: userInfoOf(authenticated(result.user)),
        audiences: result.audiences ?? parts.config.apiAudiences,
      }
    : { user: {}, error: result.reason };
  return answerObject(withField(asked, "status", status), 201);
}
