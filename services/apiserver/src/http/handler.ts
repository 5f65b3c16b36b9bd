// The handler chain: panic recovery, audit id, request info, authentication, audit, impersonation, authorization,
// Priority and Fairness, then the handler. Each step may end the request with a Status.
import { AppError, AssertionFailure, messageOf } from "@keelson/base";
import {
  badRequest,
  conflict,
  type FailureStatus,
  forbidden,
  internalError,
  requestEntityTooLarge,
  serverTimeout,
  serviceUnavailable,
  timeout,
  tooManyRequests,
  unauthorized,
} from "@keelson/api";
import type { HttpHandler, HttpRequest, HttpResponse } from "@keelson/ports";
import { forbiddenMessage, parseQuery, parseRequestInfo, type RequestInfo, type UserInfo } from "@keelson/rest";
import { anonymous, authenticate } from "../auth/authenticate.ts";
import { seatRequestOf } from "../fairness/width.ts";
import { impersonate } from "../auth/impersonate.ts";
import { uuid } from "../auth/service-account-tokens.ts";
import { bodyBytesMax, requestTimeoutMs } from "../limits.ts";
import { dispatch } from "../rest/dispatch.ts";
import type { ApiServer } from "../server.ts";
import { type Answer, answerFailure } from "./answer.ts";
import { servePath } from "./non-resource.ts";
import { attributesOf, type RequestContext } from "./request-context.ts";
import { observeHead } from "./head-observer.ts";
import { respond, sendFailure } from "./respond.ts";
import type { RequestMetrics } from "./request-metrics.ts";

export function createHandler(server: ApiServer, metrics: RequestMetrics): HttpHandler {
  return async (request, response) => {
    const context = open(server, request, response);
    const { info } = context;
    const started = server.world.clock.monoMs();
    let code = 500;
    let answer: Answer | undefined;
    let isBroken = false;
    try {
      answer = await decide(server, context);
      code = await respond(context, answer, server.world);
      context.span.end();
    } catch (error) {
      if (error instanceof AssertionFailure)
        server.world.telemetry.logger.log("error", "assertion failed while handling a request", {
          path: info.path,
          cause: error,
        });
      code = response.closed ? 499 : recover(server, context, error);
      context.span.end(error);
      isBroken = !(error instanceof AppError);
    }
    context.leaveSeat?.();
    await server.auditor?.end(context, answer, isBroken);
    metrics.record(info, code, server.world.clock.monoMs() - started);
  };
}

function open(server: ApiServer, request: HttpRequest, response: HttpResponse): RequestContext {
  const query = parseQuery(request.query);
  const info = parseRequestInfo(request.method, request.path, query) ?? malformed(request);
  const given = request.headers["audit-id"];
  const auditId = given !== undefined && /^[\w-]{1,64}$/.test(given) ? given : uuid(server.world.entropy.bytes(16));
  const parent = request.headers["traceparent"];
  const route = info.isResource
    ? `${info.verb} ${info.resource}${info.subresource === "" ? "" : `/${info.subresource}`}`
    : `${info.verb} ${info.path}`;
  const span = server.world.telemetry.span(route, {
    ...(parent === undefined ? {} : { parent }),
    attributes: { "http.request.method": request.method, "url.path": request.path, "audit.id": auditId },
  });
  return {
    request,
    response,
    info,
    query,
    user: anonymous,
    auditId,
    span,
    startedMs: server.world.clock.wallMs(),
    startedMonoMs: server.world.clock.monoMs(),
    warnings: [],
    annotations: new Map(),
  };
}

/** A path with a malformed escape results in 404, without any lookup. */
function malformed(request: HttpRequest): RequestInfo {
  const none = {
    group: "",
    version: "",
    namespace: "",
    resource: "",
    subresource: "",
    name: "",
    nodeName: "",
    rest: "",
  };
  return {
    ...none,
    isResource: false,
    path: request.path.slice(0, 1024),
    verb: request.method.toLowerCase(),
    underNamespace: false,
  };
}

async function decide(server: ApiServer, context: RequestContext): Promise<Answer> {
  const identity = await authenticate(context.request, server.authenticator);
  const about = { isAuthenticated: identity.ok, isLongRunning: isLongRunning(context.info) };
  if (identity.ok) Object.assign(context, { user: identity.user });
  const unrecorded = await server.auditor?.begin(context, about);
  if (unrecorded !== undefined) return answerFailure(unrecorded);
  if (!identity.ok) return answerFailure(unauthorized());
  const acting = await impersonate(identity.user, context.request.headers, server.authorizer);
  if (!acting.ok) return answerFailure(acting.status);
  const own: RequestContext = Object.assign(context, { user: acting.value });
  if (acting.value !== identity.user) context.trail?.impersonates(acting.value);
  const refused = await authorize(server, own, acting.value);
  const isStreamed = isLongRunning(own.info);
  if (isStreamed && own.info.verb !== "watch")
    return refused === undefined ? dispatch(server, own) : answerFailure(refused);
  const seat = await server.fairness.enter(seatRequestOf(server, own));
  if (seat === undefined) return answerFailure(tooManyRequests("too many requests, please try again later", 1));
  // The seat is held until the response is sent, because a long list is encoded while it is sent.
  Object.assign(own, { flow: seat.flow, leaveSeat: seat.leave });
  if (refused !== undefined) return answerFailure(refused);
  if (!isStreamed) return withDeadline(server, own.info.isResource ? dispatch(server, own) : servePath(server, own));
  // A watch releases its seat once the response headers are sent.
  Object.assign(own, { response: observeHead(own.response, () => seat.leave()) });
  return dispatch(server, own);
}

async function authorize(
  server: ApiServer,
  context: RequestContext,
  user: UserInfo,
): Promise<FailureStatus | undefined> {
  const asked = attributesOf(context.info, user);
  const decision = await server.authorizer.ask(asked);
  context.annotations.set("authorization.k8s.io/decision", decision.allowed ? "allow" : "forbid");
  context.annotations.set("authorization.k8s.io/reason", decision.reason);
  if (decision.allowed) return undefined;
  const why = decision.reason === "" ? forbiddenMessage(asked) : `${forbiddenMessage(asked)}: ${decision.reason}`;
  return forbidden({ group: asked.group, resource: asked.resource }, asked.name, why);
}

function isLongRunning(info: RequestInfo): boolean {
  if (!info.isResource) return false;
  if (info.verb === "watch") return true;
  return streamed.has(info.subresource);
}

/** Subresources whose handlers stream their responses. */
const streamed: ReadonlySet<string> = new Set(["log", "exec", "attach", "portforward", "proxy"]);

async function withDeadline(server: ApiServer, work: Promise<Answer>): Promise<Answer> {
  let cancel = (): void => undefined;
  const late = new Promise<Answer>((resolve) => {
    const timer = server.world.clock.after(requestTimeoutMs, () =>
      resolve(answerFailure(timeout("request did not complete within the allotted timeout"))),
    );
    cancel = () => timer.cancel();
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    cancel();
    work.catch(() => undefined); // a failure after the deadline was already reported as a timeout
  }
}

/** Converts a thrown error to a response. Expected failures have error codes; anything else is a bug and is logged. */
function recover(server: ApiServer, context: RequestContext, error: unknown): number {
  const { logger } = server.world.telemetry;
  const status = statusOf(error, context);
  if (status.code >= 500)
    logger.log(error instanceof AppError ? "warn" : "error", "request failed", {
      path: context.info.path,
      verb: context.info.verb,
      audit: context.auditId,
      cause: error,
    });
  return sendFailure(context, status);
}

function statusOf(error: unknown, { info }: RequestContext): FailureStatus {
  if (!(error instanceof AppError)) return internalError("the server had an unexpected problem");
  switch (error.code) {
    case "http.body-too-large":
      return requestEntityTooLarge(bodyBytesMax);
    case "http.bad-encoding":
      return badRequest(error.message);
    case "store.timeout":
      return timeout("request did not complete within the allotted timeout", 1);
    case "http.bad-fence":
      return badRequest(error.message);
    case "store.fenced":
      return conflict(info, info.name, "the client no longer holds its leader lease");
    case "store.uncertain":
      // The client must decide whether to retry. Most clients retry after a second.
      return serverTimeout(info, info.verb, 1);
    case "store.overloaded":
      return tooManyRequests("the store has too many requests, please try again later", 1);
    case "store.unavailable":
      return serviceUnavailable(`the store is not available: ${error.message}`);
    case "store.too-large":
      return requestEntityTooLarge(bodyBytesMax);
    default:
      return internalError(messageOf(error));
  }
}
