// Runs SubjectAccessReviews in the background for plans, which are synchronous. The result is cached for the next
// reconcile.
import { resources, type CertificateSigningRequest } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import type { NodeSubresource } from "@keelson/controllers";
import type { Clock, Logger, Scope } from "@keelson/ports";

/** How long a result is cached, since permissions can change. */
const reviewCacheMs = 10_000;
const reviewsMax = 1_000;

export type AccessReviewsWorld = {
  readonly client: Pick<ApiClient, "create">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly scope: Scope;
};

type Answer = { readonly atMs: number; readonly isAllowed: boolean | undefined };

export class AccessReviews {
  readonly #world: AccessReviewsWorld;
  /** `isAllowed` is undefined while the review is in flight. */
  readonly #answers = new Map<string, Answer>();

  constructor(world: AccessReviewsWorld) {
    this.#world = world;
  }

  mayAsk = (request: CertificateSigningRequest, right: NodeSubresource): boolean | undefined => {
    const { clock, scope } = this.#world;
    const id = `${request.metadata.uid ?? ""}/${right}`;
    const known = this.#answers.get(id);
    if (known !== undefined && clock.monoMs() - known.atMs < reviewCacheMs) return known.isAllowed;
    if (this.#answers.size >= reviewsMax) this.#answers.clear();
    this.#answers.set(id, { atMs: clock.monoMs(), isAllowed: undefined });
    scope.run("access question", async () => {
      const isAllowed = await this.#ask(request, right);
      if (isAllowed === undefined) this.#answers.delete(id);
      else this.#answers.set(id, { atMs: clock.monoMs(), isAllowed });
    });
    return undefined;
  };

  /** Returns undefined if the review failed; it will be retried. */
  async #ask({ spec }: CertificateSigningRequest, right: NodeSubresource): Promise<boolean | undefined> {
    const { username = "", uid, groups = [], extra } = spec;
    const resourceAttributes = {
      group: "certificates.k8s.io",
      resource: "certificatesigningrequests",
      subresource: right,
      verb: "create",
    };
    try {
      const outcome = await this.#world.client.create(resources.subjectaccessreviews, {
        apiVersion: "authorization.k8s.io/v1",
        kind: "SubjectAccessReview",
        metadata: {},
        spec: { user: username, groups, uid, extra, resourceAttributes },
      });
      if (outcome.ok) return outcome.object.status?.allowed === true;
      this.#world.logger.log("warn", "SubjectAccessReview was rejected", {
        user: username,
        reason: outcome.status.message,
      });
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#world.logger.log("warn", "SubjectAccessReview request failed", { user: username, reason: error.message });
    }
    return undefined;
  }
}
