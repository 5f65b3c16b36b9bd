// Signs approved CSRs for the signers whose CA is configured. A request that violates its signer's rules is marked
// Failed, with the reason.
import {
  formatTime,
  idlePlan,
  resources,
  trigger,
  type CertificateSigningRequest,
  type CertificateSigningRequestCondition,
  type ControllerSpec,
  type ObjectView,
  type Plan,
  type PlanContext,
} from "@keelson/api";
import { AppError, encodeBase64, utf8 } from "@keelson/base";
import type { CertificateAuthority } from "@keelson/ports";
import { eventAbout } from "../shared/events.ts";
import { readRequest, textOf } from "./request-text.ts";
import { signerRules } from "./signers.ts";

export type SigningOptions = {
  /** By the signer's name. */
  readonly authorities: ReadonlyMap<string, CertificateAuthority>;
  /** Certificate lifetime, unless the request asks for less. */
  readonly validMs: number;
};

const type = resources.certificatesigningrequests;
const shortestMs = 600_000;
/** Certificates are backdated to allow for clock skew. */
const backdateMs = 300_000;
/** For lifetimes shorter than this, backdating does not also move the expiry. */
const shortMs = 8 * 3_600_000;
const retryMs = 60_000;

export function certificateSigner(options: SigningOptions): ControllerSpec {
  return {
    name: "certificatesigningrequest-signing",
    component: "certificate-controller",
    triggers: [trigger(type, (change) => (change.kind === "deleted" ? [] : [change.key]))],
    plan: (view, key, context) => planSigning(view, key, { context, options }),
  };
}

type World = { readonly context: PlanContext; readonly options: SigningOptions };

function planSigning(view: ObjectView, key: string, world: World): Plan {
  const request = view.get(type, key);
  const rule = signerRules[request?.spec.signerName ?? ""];
  const ca = world.options.authorities.get(request?.spec.signerName ?? "");
  if (request === undefined || rule === undefined || ca === undefined) return idlePlan();
  const { certificate, conditions = [] } = request.status ?? {};
  const holds = (name: string): boolean => conditions.some((one) => one.type === name && one.status === "True");
  if (certificate !== undefined || !holds("Approved") || holds("Denied") || holds("Failed")) return idlePlan();
  const text = textOf(request);
  const asked = readRequest(ca, text);
  const problem = typeof asked === "string" ? asked : rule(asked, request.spec.usages ?? []);
  if (problem !== undefined) return fail(request, problem, world.context.nowMs);
  try {
    const issued = ca.issue({
      request: text,
      usages: request.spec.usages ?? [],
      ...validity(request, world),
    });
    return write(request, { certificate: encodeBase64(utf8(issued)) }, "is approved");
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const event = eventAbout(type, request, { type: "Warning", reason: "SigningFailed", message: error.message });
    return { steps: [], events: [event], wakeAtMs: world.context.nowMs + retryMs, why: error.message };
  }
}

function validity(
  { spec }: CertificateSigningRequest,
  { context, options }: World,
): { readonly notBeforeMs: number; readonly notAfterMs: number } {
  const asked = spec.expirationSeconds === undefined ? options.validMs : spec.expirationSeconds * 1000;
  const validMs = Math.min(options.validMs, Math.max(shortestMs, asked));
  const notBeforeMs = context.nowMs - backdateMs;
  return { notBeforeMs, notAfterMs: (validMs < shortMs ? context.nowMs : notBeforeMs) + validMs };
}

function fail(request: CertificateSigningRequest, message: string, nowMs: number): Plan {
  const now = formatTime(nowMs);
  const condition: CertificateSigningRequestCondition = {
    type: "Failed",
    status: "True",
    reason: "SignerValidationFailure",
    message,
    lastUpdateTime: now,
    lastTransitionTime: now,
  };
  return write(request, { conditions: [...(request.status?.conditions ?? []), condition] }, message);
}

function write(
  request: CertificateSigningRequest,
  news: NonNullable<CertificateSigningRequest["status"]>,
  why: string,
): Plan {
  const object = { ...request, status: { ...request.status, ...news } };
  return { steps: [[{ verb: "update", type, object, subresource: "status" }]], why };
}
