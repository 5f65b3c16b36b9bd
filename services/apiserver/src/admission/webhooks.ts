// MutatingAdmissionWebhook and ValidatingAdmissionWebhook. Mutating webhooks are called serially, ordered by
// configuration name, and validating webhooks in parallel.
import { admissionReview, readVerdict, Reinvocation, reviewVersionOf, type Verdict } from "@keelson/admission";
import {
  badRequest,
  type FailureStatus,
  internalError,
  jsonEqual,
  type JsonObject,
  jsonPatch,
  type JsonValue,
  type Kind,
  type KubeObject,
  timeout,
} from "@keelson/api";
import type { Clock, Telemetry } from "@keelson/ports";
import type { WebhookCaller } from "../egress/webhook-caller.ts";
import type { Outcome } from "../outcome.ts";
import type { AdmissionPlugin, AdmissionRequest } from "./admission.ts";
import { acceptMutated } from "./mutated.ts";
import { convertRequest, type VersionedRequest } from "./subject.ts";
import { type Hook, type HookParts, hooksIn, kindFor } from "./webhook-match.ts";
import type { WebhookCallRecord } from "./webhook-metrics.ts";

export type WebhookParts = HookParts & {
  readonly caller: WebhookCaller;
  readonly clock: Clock;
  readonly logger: Telemetry["logger"];
  readonly uid: () => string;
  readonly record: (call: WebhookCallRecord) => void;
};

/** The result of a call: a response, a rejection by this server, or an error that is subject to failurePolicy. */
type CallResult =
  | { readonly kind: "answered"; readonly verdict: Verdict }
  | { readonly kind: "refused"; readonly status: FailureStatus }
  | { readonly kind: "failed"; readonly problem: string };

export function mutatingWebhooks(parts: WebhookParts): AdmissionPlugin {
  return {
    name: "MutatingAdmissionWebhook",
    mutate: async (request) => {
      const hooks = hooksIn(parts, "mutatingwebhookconfigurations", request.kind);
      if (hooks.length === 0) return { ok: true, value: request.object };
      const reinvocation = request.reinvocation ?? new Reinvocation();
      reinvocation.begin(request.object);
      let { object } = request;
      for (const [index, hook] of hooks.entries()) {
        const now = { ...request, object };
        const kind = await kindFor(parts, hook, now);
        if (!kind.ok) return kind;
        if (kind.value === undefined || !reinvocation.isDue(hook.id)) continue;
        const changed = await invokeMutating(
          parts,
          hook,
          kind.value,
          now,
          `round_${reinvocation.isSecond ? 1 : 0}_index_${index}`,
        );
        if (!changed.ok) return changed;
        const change = !jsonEqual(changed.value, object);
        reinvocation.called(hook.id, { change, wantsMore: hook.webhook.reinvocationPolicy === "IfNeeded" });
        object = changed.value;
      }
      reinvocation.end(object);
      return { ok: true, value: object };
    },
  };
}

export function validatingWebhooks(parts: WebhookParts): AdmissionPlugin {
  return {
    name: "ValidatingAdmissionWebhook",
    validate: async (request) => {
      const hooks = hooksIn(parts, "validatingwebhookconfigurations", request.kind);
      const answers = await Promise.all(
        hooks.map(async (hook, index) => {
          const kind = await kindFor(parts, hook, request);
          if (!kind.ok) return kind.status;
          if (kind.value === undefined) return undefined;
          const seen = await convertRequest(parts, request, kind.value);
          if (!seen.ok) return seen.status;
          const asked = await invokeWebhook(parts, hook, seen.value, false);
          if (asked.kind === "refused") return asked.status;
          if (asked.kind === "answered") return asked.verdict.refusal;
          const key = `failed-open.validating.webhook.admission.k8s.io/round_0_index_${index}`;
          return failurePolicy(parts, hook, request, { problem: asked.problem, key });
        }),
      );
      return answers.find((refused) => refused !== undefined);
    },
  };
}

async function invokeWebhook(
  parts: WebhookParts,
  hook: Hook,
  seen: VersionedRequest,
  mutating: boolean,
): Promise<CallResult> {
  const startedMs = parts.clock.monoMs();
  const answered = seen.request.latencies?.start(mutating ? "mutating-webhook" : "validating-webhook");
  const asked = await invokeOnce(parts, hook, seen, mutating);
  answered?.();
  const { name, failurePolicy: onFailure } = hook.webhook;
  parts.record({
    name,
    mutating,
    operation: seen.request.operation,
    elapsedMs: parts.clock.monoMs() - startedMs,
    refusedWith: codeOf(asked, onFailure === "Ignore"),
    isFailure: asked.kind === "failed",
  });
  return asked;
}

function codeOf(asked: CallResult, isIgnored: boolean): number | undefined {
  if (asked.kind === "refused") return asked.status.code;
  if (asked.kind === "answered") return asked.verdict.refusal?.code;
  return isIgnored ? undefined : 500;
}

async function invokeOnce(
  parts: WebhookParts,
  hook: Hook,
  seen: VersionedRequest,
  mutating: boolean,
): Promise<CallResult> {
  const { webhook } = hook;
  const { request } = seen;
  if (request.dryRun && webhook.sideEffects !== "None" && webhook.sideEffects !== "NoneOnDryRun")
    return {
      kind: "refused",
      status: badRequest(`admission webhook ${JSON.stringify(webhook.name)} does not support dry run`),
    };
  const version = reviewVersionOf(webhook.admissionReviewVersions);
  if (version === undefined)
    return {
      kind: "failed",
      problem:
        "could not create admission objects: webhook does not accept known AdmissionReview versions (v1, v1beta1)",
    };
  const leftMs = request.deadlineMs - parts.clock.monoMs();
  if (leftMs <= 0) return { kind: "refused", status: timeout("request did not complete within requested timeout") };
  const uid = parts.uid();
  const answer = await parts.caller.call({
    id: hook.id,
    clientConfig: webhook.clientConfig,
    timeoutMs: Math.min(leftMs, (webhook.timeoutSeconds ?? 10) * 1000),
    question: admissionReview(version, { ...seen.subject, uid }),
  });
  if (!answer.ok) return { kind: "failed", problem: `failed to call webhook: ${answer.problem}` };
  const read = readVerdict(answer.body, { webhook: webhook.name, version, uid, mutating });
  if (!read.ok) return { kind: "failed", problem: read.problem };
  for (const warning of read.verdict.warnings) request.warnings.push(warning);
  for (const [key, value] of Object.entries(read.verdict.annotations))
    request.annotations.set(`${webhook.name}/${key}`, value);
  return { kind: "answered", verdict: read.verdict };
}

async function invokeMutating(
  parts: WebhookParts,
  hook: Hook,
  kind: Kind,
  request: AdmissionRequest,
  place: string,
): Promise<Outcome<KubeObject>> {
  const { configuration, webhook } = hook;
  const shown = await convertRequest(parts, request, kind);
  if (!shown.ok) return shown;
  const seen = shown.value;
  const annotate = (prefix: string, more: JsonObject): void => {
    const note = JSON.stringify({ configuration, webhook: webhook.name, ...more });
    request.annotations.set(`${prefix}.webhook.admission.k8s.io/${place}`, note);
  };
  const asked = await invokeWebhook(parts, hook, seen, true);
  annotate("mutation", { mutated: false });
  if (asked.kind === "refused") return { ok: false, status: asked.status };
  if (asked.kind === "failed") {
    const key = `failed-open.mutation.webhook.admission.k8s.io/${place}`;
    const refused = failurePolicy(parts, hook, request, { problem: asked.problem, key });
    return refused === undefined ? { ok: true, value: request.object } : { ok: false, status: refused };
  }
  const { refusal, patch } = asked.verdict;
  if (refusal !== undefined) return { ok: false, status: refusal };
  if (patch.length === 0) return { ok: true, value: request.object };
  const changed = await applyMutation(parts, seen, webhook.name, patch);
  if (!changed.ok) return changed;
  annotate("mutation", { mutated: !jsonEqual(changed.value, request.object) });
  if (request.isBodyAudited === true)
    annotate("patch", { patch: patch as readonly JsonValue[], patchType: "JSONPatch" });
  return changed;
}

async function applyMutation(
  parts: WebhookParts,
  seen: VersionedRequest,
  webhook: string,
  patch: readonly unknown[],
): Promise<Outcome<KubeObject>> {
  const { object } = seen.subject;
  if (object === undefined) {
    const why = `admission webhook ${JSON.stringify(webhook)} attempted to modify the object, which is not supported for this operation`;
    return { ok: false, status: internalError(why) };
  }
  const patched = jsonPatch(object, patch);
  return patched.ok ? acceptMutated(parts, seen, patched.value) : { ok: false, status: internalError(patched.message) };
}

/** Applies the failurePolicy. With Ignore, the request continues and the failure is recorded as an audit annotation. */
function failurePolicy(
  parts: WebhookParts,
  { webhook }: Hook,
  request: AdmissionRequest,
  { problem, key }: { readonly problem: string; readonly key: string },
): FailureStatus | undefined {
  const message = `failed calling webhook ${JSON.stringify(webhook.name)}: ${problem}`;
  const isIgnored = webhook.failurePolicy === "Ignore";
  parts.logger.log("warn", isIgnored ? "webhook failed, failing open" : "webhook failed, failing closed", {
    webhook: webhook.name,
    cause: problem,
  });
  if (!isIgnored) return internalError(message);
  request.annotations.set(key, webhook.name);
  return undefined;
}
