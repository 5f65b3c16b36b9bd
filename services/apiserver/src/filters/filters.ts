// The filters that every request passes, in order. Each returns the context for the next, or ends the request.
import { type FailureStatus, forbidden, tooManyRequests, unauthorized } from "@keelson/api";
import { forbiddenMessage, type RequestInfo, type UserInfo } from "@keelson/rest";
import type { Auditor } from "../audit/auditor.ts";
import { anonymous, authenticate, type AuthenticatorOptions } from "../auth/authenticate.ts";
import type { Authorizer } from "../auth/authorizer.ts";
import { impersonate } from "../auth/impersonate.ts";
import { measureImpersonation } from "../auth/impersonation-metrics.ts";
import type { Fairness } from "../fairness/fairness.ts";
import { isNodeLeaseRenewal, type NodeLeaseBatches } from "../fairness/node-lease-batches.ts";
import { seatRequestOf, type WidthParts } from "../fairness/width.ts";
import { observeHead } from "../request/head-observer.ts";
import { attributesOf, type Filtered, type RequestContext } from "../request/request-context.ts";
import type { ApiserverWorld } from "../world.ts";

export type FilterParts = WidthParts & {
  readonly auditor: Auditor | undefined;
  readonly authenticator: AuthenticatorOptions;
  readonly authorizer: Authorizer;
  readonly fairness: Fairness;
  readonly nodeLeaseBatches: NodeLeaseBatches;
  readonly world: Pick<ApiserverWorld, "clock" | "telemetry">;
};

type Filter = (parts: FilterParts, context: RequestContext) => Promise<Filtered>;

export const filters: readonly Filter[] = [authenticateAndAudit, actAs, authorizeAndQueue];

/** A request that fails authentication is audited too. */
async function authenticateAndAudit(parts: FilterParts, unknown: RequestContext): Promise<Filtered> {
  const authenticated = unknown.latencies?.start("authentication");
  const identity = await authenticate(unknown.request, parts.authenticator);
  authenticated?.();
  // Streams are cheap to open and to cancel, so a client without an identity has to pay for a connection each time.
  if ((!identity.ok || identity.user.name === anonymous.name) && unknown.settings.closesUnauthenticated)
    unknown.response.closeHttp2Connection?.();
  const context = identity.ok ? { ...unknown, user: identity.user, pod: identity.pod } : unknown;
  const about = { isAuthenticated: identity.ok, isLongRunning: isLongRunning(context.info) };
  const audited = parts.auditor === undefined ? { context } : await parts.auditor.begin(context, about);
  return identity.ok ? audited : { context: audited.context, refusal: unauthorized() };
}

async function actAs(parts: FilterParts, context: RequestContext): Promise<Filtered> {
  const { headers } = context.request;
  const attempt = (authorizer: Pick<Authorizer, "ask">) =>
    impersonate(attributesOf(context.info, context.user), context.request, authorizer);
  const isAsked = Boolean(headers["impersonate-user"]);
  const decided = isAsked ? context.latencies?.start("impersonation") : undefined;
  const acting = await (isAsked
    ? measureImpersonation(parts.world, parts.authorizer, attempt)
    : attempt(parts.authorizer));
  decided?.();
  if (!acting.ok) return { context, refusal: acting.status };
  if (acting.value === undefined) return { context };
  const { user, constraint } = acting.value;
  context.trail?.impersonates(user, constraint);
  return { context: { ...context, user, impersonator: context.user.name } };
}

/** A forbidden request also waits for a seat, so that Priority and Fairness limits those too. */
async function authorizeAndQueue(parts: FilterParts, context: RequestContext): Promise<Filtered> {
  const decided = context.latencies?.start("authorization");
  const refusal = await authorize(parts, context, context.user);
  decided?.();
  // Before the seat is taken, so that waiting for the batch holds up no other request.
  if (refusal === undefined && isNodeLeaseRenewal(context.info)) await parts.nodeLeaseBatches.join();
  const isWatch = context.info.isResource && context.info.verb === "watch";
  if (isLongRunning(context.info) && !isWatch) return { context, refusal };
  const dequeued = context.latencies?.start("apf-queue-wait");
  const seat = await parts.fairness.enter(seatRequestOf(parts, context));
  dequeued?.();
  if (seat === undefined) return { context, refusal: tooManyRequests("too many requests, please try again later", 1) };
  // The seat is held until the response is sent, because a long list is encoded while it is sent. A watch releases it
  // with its response headers.
  const response = isWatch ? observeHead(context.response, () => seat.leave()) : context.response;
  return { context: { ...context, response, flow: seat.flow, leaveSeat: seat.leave }, refusal };
}

async function authorize(
  parts: FilterParts,
  context: RequestContext,
  user: UserInfo,
): Promise<FailureStatus | undefined> {
  let asked = attributesOf(context.info, user);
  let decision = await parts.authorizer.ask(asked);
  if (decision.allowed && context.settings.streamsNeedCreate && opensStreamWithoutPost(context.info)) {
    asked = { ...asked, verb: "create" };
    decision = await parts.authorizer.ask(asked);
  }
  context.annotations.set("authorization.k8s.io/decision", decision.allowed ? "allow" : "forbid");
  context.annotations.set("authorization.k8s.io/reason", decision.reason);
  if (decision.allowed) return undefined;
  const why = decision.reason === "" ? forbiddenMessage(asked) : `${forbiddenMessage(asked)}: ${decision.reason}`;
  return forbidden({ group: asked.group, resource: asked.resource }, asked.name, why);
}

/** A WebSocket begins with GET, but the right to read pods and their subresources must not include running commands in them. */
function opensStreamWithoutPost({ verb, group, resource, subresource }: RequestInfo): boolean {
  return verb !== "create" && group === "" && resource === "pods" && podStreams.has(subresource);
}

const podStreams: ReadonlySet<string> = new Set(["exec", "attach", "portforward"]);

export function isLongRunning(info: RequestInfo): boolean {
  if (!info.isResource) return false;
  if (info.verb === "watch" || (info.group === "logs.keelson.io" && info.verb === "list")) return true;
  return streamed.has(info.subresource);
}

/** Subresources whose handlers stream their responses. */
const streamed: ReadonlySet<string> = new Set(["log", "exec", "attach", "portforward", "proxy"]);
