// Authentication and authorization for the kubelet API. Callers present a client certificate or a bearer token. Tokens
// and permissions are checked with TokenReview and SubjectAccessReview, whose results are cached briefly. Resource
// names are upstream's.
import { resources, type ResourceType, type SubjectAccessReview, type TokenReview } from "@keelson/api";
import { AppError, tryDecodePercent } from "@keelson/base";
import type { Clock, HttpRequest } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";
import { accessAllowedTtlMs, accessCacheMax, accessDeniedTtlMs } from "../limits.ts";

export type AccessWorld = {
  readonly client: Pick<ApiClient, "create">;
  readonly clock: Clock;
  readonly nodeName: string;
  /** Default: true. */
  readonly acceptsTokens?: boolean;
};

export type Access =
  | { readonly kind: "allowed" }
  /** The caller is unauthenticated. */
  | { readonly kind: "unknown" }
  | { readonly kind: "forbidden"; readonly message: string };

type User = { readonly username: string; readonly groups: readonly string[] };

const verbs: Readonly<Record<string, string>> = { POST: "create", PUT: "update", PATCH: "patch", DELETE: "delete" };
/** The subresources of which each allows a path, by its first segment. `proxy` also allows running commands in pods. */
const subresources: ReadonlyMap<string, readonly string[]> = new Map([
  ["stats", ["stats"]],
  ["metrics", ["metrics"]],
  ["logs", ["log"]],
  ["checkpoint", ["checkpoint"]],
  ["statusz", ["statusz"]],
  ["flagz", ["configz"]],
  ["configz", ["configz", "proxy"]],
  ["pods", ["pods", "proxy"]],
]);

export class KubeletAccess {
  readonly #world: AccessWorld;
  readonly #users: ReviewCache<User | undefined>;
  readonly #rights: ReviewCache<boolean>;

  constructor(world: AccessWorld) {
    this.#world = world;
    this.#users = new ReviewCache(world.clock, (user) => user !== undefined);
    this.#rights = new ReviewCache(world.clock, (isAllowed) => isAllowed);
  }

  /** Throws AppError when the API server does not answer. */
  async authorize(request: HttpRequest): Promise<Access> {
    const user = await this.#userOf(request);
    if (user === undefined) return { kind: "unknown" };
    // These callers need no review, so logs and exec work for them without an API server.
    if (user.groups.includes("system:masters") || user.username === "kube-apiserver-kubelet-client")
      return { kind: "allowed" };
    const verb = verbs[request.method] ?? "get";
    const [, first = ""] = request.path.split("/");
    const allowing = subresources.get(tryDecodePercent(first) ?? first) ?? ["proxy"];
    for (const sufficient of allowing) {
      const id = JSON.stringify([user, verb, sufficient]);
      if (await this.#rights.get(id, () => this.#mayUse(user, verb, sufficient))) return { kind: "allowed" };
    }
    const message = `Forbidden (user=${user.username}, verb=${verb}, resource=nodes, subresource=${allowing.at(-1)})`;
    return { kind: "forbidden", message };
  }

  async #userOf({ clientCertificate, headers }: HttpRequest): Promise<User | undefined> {
    if (clientCertificate !== undefined)
      return {
        username: clientCertificate.commonName,
        groups: [...clientCertificate.organizations, "system:authenticated"],
      };
    if (this.#world.acceptsTokens === false) return undefined;
    const token = /^Bearer +(\S+)$/i.exec(headers["authorization"] ?? "")?.[1];
    return token === undefined ? undefined : await this.#users.get(token, () => this.#ownerOf(token));
  }

  async #ownerOf(token: string): Promise<User | undefined> {
    const review: TokenReview = { metadata: {}, spec: { token } };
    const { authenticated, user } = (await this.#ask(resources.tokenreviews, review)).status ?? {};
    return authenticated === true ? { username: user?.username ?? "", groups: user?.groups ?? [] } : undefined;
  }

  async #mayUse({ username, groups }: User, verb: string, subresource: string): Promise<boolean> {
    const resourceAttributes = { verb, version: "v1", resource: "nodes", subresource, name: this.#world.nodeName };
    const review: SubjectAccessReview = { metadata: {}, spec: { user: username, groups, resourceAttributes } };
    return (await this.#ask(resources.subjectaccessreviews, review)).status?.allowed === true;
  }

  async #ask<T extends TokenReview | SubjectAccessReview>(type: ResourceType<T>, review: T): Promise<T> {
    const answer = await this.#world.client.create(type, review);
    if (!answer.ok) throw new AppError("kubelet.access", answer.status.message, { retryable: true });
    return answer.object;
  }
}

/** A bounded cache of review results. Positive results live longer; the oldest entry is evicted first. */
class ReviewCache<Answer> {
  readonly #clock: Clock;
  readonly #isGood: (answer: Answer) => boolean;
  readonly #answers = new Map<string, { readonly answer: Answer; readonly untilMs: number }>();

  constructor(clock: Clock, isGood: (answer: Answer) => boolean) {
    this.#clock = clock;
    this.#isGood = isGood;
  }

  async get(question: string, ask: () => Promise<Answer>): Promise<Answer> {
    const known = this.#answers.get(question);
    if (known !== undefined && this.#clock.monoMs() < known.untilMs) return known.answer;
    const answer = await ask();
    this.#answers.delete(question);
    const keptMs = this.#isGood(answer) ? accessAllowedTtlMs : accessDeniedTtlMs;
    this.#answers.set(question, { answer, untilMs: this.#clock.monoMs() + keptMs });
    const [oldest] = this.#answers.keys();
    if (this.#answers.size > accessCacheMax && oldest !== undefined) this.#answers.delete(oldest);
    return answer;
  }
}
