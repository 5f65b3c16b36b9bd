// The request chain: opens the context, runs the filters and the request's handler, sends the response, and turns a
// thrown error into a Status.
import { AppError, AssertionFailure, parseDuration } from "@keelson/base";
import { badRequest, type FailureStatus, timeout } from "@keelson/api";
import type { HttpHandler } from "@keelson/ports";
import { first } from "@keelson/rest";
import type { Auditor } from "../audit/auditor.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import { Latencies } from "../request/latencies.ts";
import type { RequestContext } from "../request/request-context.ts";
import { respond, sendFailure } from "../request/respond.ts";
import type { RequestSettings } from "../request/settings.ts";
import { dispatch, type DispatchParts } from "../routes/dispatch.ts";
import { type NonResourceParts, servePath } from "../routes/non-resource.ts";
import type { ApiserverWorld } from "../world.ts";
import { statusOf } from "./error-status.ts";
import { type FilterParts, filters, isLongRunning } from "./filters.ts";
import { openContext } from "./open-context.ts";
import type { RequestMetrics } from "./request-metrics.ts";
import { endRequestSpan } from "./request-span.ts";

export type HandlerParts = DispatchParts &
  NonResourceParts &
  FilterParts & {
    readonly auditor: Auditor | undefined;
    readonly config: { readonly requests: RequestSettings };
    readonly world: Pick<ApiserverWorld, "clock" | "compress" | "compressPieces" | "entropy" | "telemetry">;
  };

export function createHandler(parts: HandlerParts, metrics: RequestMetrics): HttpHandler {
  return async (request, response) => {
    let context = openContext(parts.world, request, response, parts.config.requests);
    if (parts.auditor !== undefined) context = { ...context, latencies: new Latencies(parts.world.clock) };
    const { info } = context;
    const started = parts.world.clock.monoMs();
    let code = 500;
    let answer: Answer | undefined;
    let isBroken = false;
    let isAnswered = false;
    const decide = async (): Promise<Answer> => {
      let refusal: FailureStatus | undefined;
      for (const filter of filters) {
        ({ context, refusal } = await filter(parts, context));
        if (isAnswered) refusal = timedOut();
        if (refusal !== undefined) return answerFailure(refusal);
      }
      return serve(parts, context);
    };
    const timeoutMs = requestedTimeoutMs(context);
    const decided = typeof timeoutMs === "object" ? Promise.resolve(answerFailure(timeoutMs)) : decide();
    try {
      answer = await (typeof timeoutMs === "number" ? withDeadline(parts, decided, timeoutMs) : decided);
      isAnswered = true;
      const written = context.latencies?.start("response-write");
      code = await respond(context, answer, parts.world);
      written?.();
      endRequestSpan(parts.world.telemetry, context, { code });
    } catch (error) {
      if (error instanceof AssertionFailure)
        parts.world.telemetry.logger.log("error", "assertion failed while handling a request", {
          path: info.path,
          cause: error,
        });
      code = response.closed ? 499 : recover(parts, context, error);
      endRequestSpan(parts.world.telemetry, context, { code, error });
      isBroken = !(error instanceof AppError);
    }
    // The work goes on after the client's timeout. It keeps its seat, or short timeouts would evade Priority and Fairness.
    const leaveSeat = (): void => context.leaveSeat?.();
    if (typeof timeoutMs === "number") decided.then(leaveSeat, leaveSeat);
    else leaveSeat();
    await parts.auditor?.end(context, answer, isBroken);
    const certificateEndsMs = request.clientCertificate?.endsMs;
    if (certificateEndsMs !== undefined) metrics.certificate?.(certificateEndsMs - context.startedMs);
    metrics.record(info, code, parts.world.clock.monoMs() - started, context.query.has("dryRun"));
  };
}

/** The parameter `timeout`, if it is shorter than the server's own, or the rejection of a malformed one. As upstream, 0 is none. */
function requestedTimeoutMs({ info, query, settings }: RequestContext): number | FailureStatus | undefined {
  const text = first(query, "timeout");
  if (text === "" || isLongRunning(info)) return undefined;
  const timeoutMs = parseDuration(text);
  if (timeoutMs === undefined)
    return badRequest(`invalid timeout specified in the request URL - time: invalid duration ${JSON.stringify(text)}`);
  return timeoutMs > 0 && timeoutMs < settings.timeoutMs ? timeoutMs : undefined;
}

/** It has no Retry-After, because a write may still take effect. */
function timedOut(): FailureStatus {
  return timeout("request did not complete within the allotted timeout");
}

function serve(parts: HandlerParts, context: RequestContext): Promise<Answer> {
  if (isLongRunning(context.info)) return dispatch(parts, context);
  return withDeadline(
    parts,
    context.info.isResource ? dispatch(parts, context) : servePath(parts, context),
    context.settings.timeoutMs,
  );
}

async function withDeadline(parts: HandlerParts, work: Promise<Answer>, timeoutMs: number): Promise<Answer> {
  let cancel = (): void => undefined;
  const late = new Promise<Answer>((resolve) => {
    const timer = parts.world.clock.after(timeoutMs, () => resolve(answerFailure(timedOut())));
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
function recover(parts: HandlerParts, context: RequestContext, error: unknown): number {
  const { logger } = parts.world.telemetry;
  const status = statusOf(error, context);
  if (status.code >= 500)
    logger.log(error instanceof AppError ? "warn" : "error", "request failed", {
      path: context.info.path,
      verb: context.info.verb,
      audit: context.auditId,
      traceparent: context.span.traceparent,
      cause: error,
    });
  return sendFailure(context, status);
}
