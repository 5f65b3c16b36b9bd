// The viewers of a shared recording. Each brings a bearer token of the recorded cluster, and that cluster says, in answer
// to the viewer's own token, who they are and what they may read. Without a clear yes the answer is no.
import { fieldAt, type JsonObject, stringsAt, textAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiTransport } from "@keelson/control";
import type { Clock } from "@keelson/ports";
import type { Attributes, Decision, UserInfo } from "@keelson/rest";
import type { Authentication } from "../auth/authentication.ts";
import { ResponseCache } from "../auth/webhook/response-cache.ts";

/** How long an answer of the cluster is reused, and so how long a revoked right lasts. */
const answerKeptMs = 10_000;

export class Viewers {
  readonly #cluster: Pick<ApiTransport, "send">;
  readonly #users: ResponseCache<Authentication>;
  readonly #decisions: ResponseCache<boolean>;
  readonly #tokens = new WeakMap<UserInfo, string>();

  /** `cluster` must have no credentials of its own, or it would answer for them. */
  constructor(cluster: Pick<ApiTransport, "send">, clock: Clock) {
    this.#cluster = cluster;
    this.#users = new ResponseCache(clock);
    this.#decisions = new ResponseCache(clock);
  }

  /** Throws AppError `record.unverified` if the cluster does not answer. So does `ask`. */
  authenticate(token: string): Promise<Authentication> {
    const question = async (): Promise<Authentication> => {
      const status = await this.#review(token, { apiVersion: "authentication.k8s.io/v1", kind: "SelfSubjectReview" });
      const [name, groups] = [textAt(status, "userInfo", "username"), stringsAt(status, "userInfo", "groups")];
      if (name === "" || !groups.includes("system:authenticated"))
        return { ok: false, reason: "the recorded cluster does not accept the token" };
      const user = { name, uid: textAt(status, "userInfo", "uid"), groups, extra: {} };
      this.#tokens.set(user, token);
      return { ok: true, user };
    };
    return this.#users.ask(token, question, ({ ok }) => (ok ? answerKeptMs : 0));
  }

  async ask({ user, verb, group, resource, subresource, namespace, name }: Attributes): Promise<Decision> {
    const token = this.#tokens.get(user);
    const spec = { resourceAttributes: { verb, group, resource, subresource, namespace, name } };
    const review = { apiVersion: "authorization.k8s.io/v1", kind: "SelfSubjectAccessReview", spec };
    const question = async (): Promise<boolean> => fieldAt(await this.#review(token ?? "", review), "allowed") === true;
    const allowed =
      token !== undefined && (await this.#decisions.ask(JSON.stringify([token, spec]), question, () => answerKeptMs));
    return { allowed, reason: allowed ? "" : "the recorded cluster does not allow it" };
  }

  /** The review's status; undefined if the token is rejected. */
  async #review(
    token: string,
    review: JsonObject & Record<"apiVersion" | "kind", string>,
  ): Promise<JsonObject | undefined> {
    const path = `/apis/${review.apiVersion}/${review.kind.toLowerCase()}s`;
    const { code, body } = await this.#cluster
      .send("POST", path, review, { authorization: `Bearer ${token}` })
      .catch((error: unknown) => {
        if (!(error instanceof AppError)) throw error;
        return { code: 503, body: { message: error.message } };
      });
    if (code < 300) return fieldAt(body, "status") as JsonObject | undefined;
    if (code === 401 || code === 403) return undefined;
    throw new AppError(
      "record.unverified",
      `your permissions cannot be checked with the recorded cluster: ${textAt(body, "message")}`,
    );
  }
}
