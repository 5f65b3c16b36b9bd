// A test's admission webhooks, each with a rule and a handler. They match only the test's own namespace.
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { ApiError } from "./api.ts";
import { type Answer, serveHttps } from "./https-server.ts";
import type { Metadata, TestContext } from "./test-context.ts";

export type WebhookKind = "validating" | "mutating";

/** What a webhook is shown of an object. */
export type Shown = {
  readonly metadata: Metadata;
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: { readonly containers: readonly { readonly name: string }[]; readonly initContainers?: object };
};

export type Review = {
  readonly uid: string;
  readonly operation: "CREATE" | "UPDATE" | "DELETE" | "CONNECT";
  readonly name: string;
  readonly object: Shown;
  readonly oldObject: Shown;
};

/** Undefined makes the webhook hang without responding. */
export type Verdict = object | undefined;

export type Webhook = {
  readonly name: string;
  readonly rule: object;
  readonly answer: (review: Review) => Verdict | Promise<Verdict>;
  /** Other fields of its configuration. */
  readonly more?: object;
};

export type Configuration = {
  readonly metadata: Metadata;
  readonly webhooks: readonly { readonly rules: readonly object[]; readonly matchConditions?: readonly object[] }[];
};

export type Webhooks = {
  /** URL of their server, which the API server can call only if the webhook has a caBundle. */
  readonly url: string;
  /** Creates a configuration of these webhooks and waits until it is in force. */
  register(kind: WebhookKind, webhooks: readonly Webhook[], metadata?: Metadata): Promise<Configuration>;
};

export const allowed: Verdict = { allowed: true };

export function refused(message: string): Verdict {
  return { allowed: false, status: { message } };
}

export function patched(...operations: readonly object[]): Verdict {
  const patch = Buffer.from(JSON.stringify(operations)).toString("base64");
  return { allowed: true, patchType: "JSONPatch", patch };
}

/** A rule for resources of the core group. */
export function coreRule(resource: string, ...operations: readonly Review["operation"][]): object {
  return { apiGroups: [""], apiVersions: ["v1"], resources: [resource], operations };
}

export function pathOf(kind: WebhookKind): string {
  return `/apis/admissionregistration.k8s.io/v1/${kind}webhookconfigurations`;
}

/** Starts the server of a test's webhooks. Namespaces that they are to see have the test's name as a label, with "true". */
export async function startWebhooks(context: TestContext): Promise<Webhooks> {
  const { namespace } = context;
  const answers = new Map<string, Webhook["answer"]>();
  const server = await serveHttps(context, async ({ path, body }): Promise<Answer> => {
    const { request, ...review } = body as { readonly request: Review };
    const verdict = await answers.get(path)?.(request);
    return verdict && { body: { ...review, response: { uid: request.uid, ...verdict } } };
  });
  const inNamespace = { namespaceSelector: { matchLabels: { [namespace]: "true" } } };
  await context.patch(`/api/v1/namespaces/${namespace}`, { metadata: { labels: { [namespace]: "true" } } });

  const configure = ({ name, rule, answer, more }: Webhook, at = name): object => {
    answers.set(`/${at}`, answer);
    return {
      name: `${name}.example.com`,
      rules: [rule],
      clientConfig: { url: `${server.url}/${at}`, caBundle: server.caBundle },
      sideEffects: "None",
      admissionReviewVersions: ["v1"],
      ...inNamespace,
      ...more,
    };
  };

  return {
    url: server.url,
    register: async (kind, webhooks, metadata = {}) => {
      const name = metadata.name ?? `${namespace}-${randomBytes(3).toString("hex")}`;
      // A marker webhook that denies one special object. Once it does, the rest of the configuration is active too.
      const probe = { metadata: { name, labels: { probe: name } } };
      const prober: Webhook = {
        name: "is-in-force",
        rule: coreRule("configmaps", "CREATE"),
        answer: () => refused("it is in force"),
        more: { namespaceSelector: {}, objectSelector: { matchLabels: probe.metadata.labels } },
      };
      const created = await context.create<Configuration>(pathOf(kind), {
        metadata: { ...metadata, name },
        webhooks: [...webhooks.map((webhook) => configure(webhook)), configure(prober, `is-in-force/${name}`)],
      });
      context.atEnd(() => context.remove(`${pathOf(kind)}/${name}`));
      await context.eventually("the webhooks to be in force", () =>
        context.create("/api/v1/namespaces/default/configmaps?dryRun=All", probe).then(
          () => false,
          (error: unknown) => error instanceof ApiError && error.message.includes("it is in force"),
        ),
      );
      return created;
    },
  };
}

/** One of two chained webhooks: it adds its marker to data that has the previous one. */
export function addStage(stage: 1 | 2, rule: object): Webhook {
  const [before, mark] =
    stage === 1 ? ["mutation-start", "mutation-stage-1"] : ["mutation-stage-1", "mutation-stage-2"];
  return {
    name: `stage-${stage}`,
    rule,
    answer: ({ object: { data } }) =>
      data?.[before] === "yes" ? patched({ op: "add", path: `/data/${mark}`, value: "yes" }) : allowed,
  };
}
