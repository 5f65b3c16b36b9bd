// The webhook authorizer: sends a SubjectAccessReview for requests that meet its match conditions. Responses are
// cached, which also makes them available to synchronous callers.
import { AppError } from "@keelson/base";
import { childAt, isJsonObject, parseJson, stringAt } from "@keelson/api";
import { Cel, type CelProgram, type CelType } from "@keelson/cel";
import type { Logger } from "@keelson/ports";
import type { Attributes } from "@keelson/rest";
import {
  callHookWithRetries,
  describeHook,
  type HookWorld,
  KubeconfigHook,
  type Retries,
} from "../../egress/kubeconfig-hook.ts";
import { ResponseCache } from "./response-cache.ts";

export type AccessWebhookConfig = {
  readonly name: string;
  readonly configFile: string;
  /** Version of authorization.k8s.io. */
  readonly version: string;
  readonly allowedMs: number;
  readonly refusedMs: number;
  readonly timeoutMs: number;
  /** The decision if the webhook fails. */
  readonly failsAs: "Deny" | "NoOpinion";
  readonly conditions: readonly CelProgram[];
};

export type Opinion = { readonly verdict: "allow" | "deny" | "nothing"; readonly reason: string };

const nothing: Opinion = { verdict: "nothing", reason: "" };
const string: CelType = { kind: "string" };
/** Dynamic, so that conditions on `fieldSelector` and `labelSelector` compile. */
const attributes: CelType = { kind: "map", of: { kind: "dyn" } };

/** Expressions over `request`, the spec of the review. */
export function matchConditionsCel(): Cel {
  return new Cel({
    request: {
      kind: "object",
      name: "kubernetes.SubjectAccessReviewSpec",
      fields: {
        user: string,
        uid: string,
        groups: { kind: "list", of: string },
        extra: { kind: "map", of: { kind: "list", of: string } },
        resourceAttributes: attributes,
        nonResourceAttributes: attributes,
      },
    },
  });
}

export class AccessWebhook {
  readonly #config: AccessWebhookConfig;
  readonly #hook: KubeconfigHook;
  readonly #answers: ResponseCache<Opinion>;
  readonly #retries: Retries;
  readonly #logger: Logger;

  constructor(config: AccessWebhookConfig, world: HookWorld & Pick<Retries, "sleep"> & { readonly logger: Logger }) {
    this.#config = config;
    this.#hook = new KubeconfigHook(config.configFile, world);
    this.#answers = new ResponseCache(world.clock);
    this.#retries = { attempts: 2, firstMs: 500, sleep: world.sleep };
    this.#logger = world.logger;
  }

  /** The decision available without a call; undefined if the webhook must be called. */
  known(asked: Attributes): Opinion | undefined {
    const spec = specOf(asked);
    return this.#checkMatchConditions(spec) ?? this.#answers.get(JSON.stringify(spec));
  }

  async ask(asked: Attributes): Promise<Opinion> {
    const spec = specOf(asked);
    const { allowedMs, refusedMs } = this.#config;
    return (
      this.#checkMatchConditions(spec) ??
      this.#answers.ask(
        JSON.stringify(spec),
        () => this.#review(spec),
        ({ verdict, reason }) => (reason === failed ? 0 : verdict === "allow" ? allowedMs : refusedMs),
      )
    );
  }

  /** Evaluates the match conditions. Returns a decision if the webhook must not be called, else undefined. */
  #checkMatchConditions(spec: object): Opinion | undefined {
    for (const condition of this.#config.conditions) {
      const result = condition.run({ request: spec });
      if (!result.ok) return this.#failure(`a match condition failed: ${result.problem}`);
      if (result.value !== true) return nothing;
    }
    return undefined;
  }

  async #review(spec: object): Promise<Opinion> {
    const { version, timeoutMs } = this.#config;
    const review = {
      kind: "SubjectAccessReview",
      apiVersion: `authorization.k8s.io/${version}`,
      metadata: { creationTimestamp: null },
      spec,
      status: { allowed: false },
    };
    const outcome = await callHookWithRetries(this.#hook, review, { timeoutMs, retries: this.#retries });
    if (outcome instanceof AppError || outcome.status >= 300) return this.#failure(describeHook(outcome));
    const parsed = parseJson(outcome.body);
    const status = parsed.ok && isJsonObject(parsed.value) ? childAt(parsed.value, "status") : undefined;
    if (status === undefined) return this.#failure("the response has no status");
    const reason = stringAt(status, "reason");
    if (status["allowed"] === true && status["denied"] === true)
      return this.#failure("webhook subject access review returned both allow and deny response");
    return { verdict: status["allowed"] === true ? "allow" : status["denied"] === true ? "deny" : "nothing", reason };
  }

  #failure(why: string): Opinion {
    this.#logger.log("error", "the authorization webhook returned no valid decision", {
      webhook: this.#config.name,
      why,
    });
    return { verdict: this.#config.failsAs === "Deny" ? "deny" : "nothing", reason: failed };
  }
}

const failed = "the authorization webhook did not respond";

function specOf({ user, ...asked }: Attributes): object {
  const filled = (fields: Readonly<Record<string, string>>): object =>
    Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ""));
  const { group, version, resource, subresource, namespace, name, verb, path } = asked;
  return {
    ...(asked.isResource
      ? { resourceAttributes: filled({ namespace, verb, group, version, resource, subresource, name }) }
      : { nonResourceAttributes: { path, verb } }),
    user: user.name,
    groups: user.groups,
    ...(Object.keys(user.extra).length === 0 ? {} : { extra: user.extra }),
    ...(user.uid === "" ? {} : { uid: user.uid }),
  };
}
