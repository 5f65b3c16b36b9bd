// The request chain: opens the context, runs the filters and the request's handler, sends the response, and turns a
// thrown error into a Status.
import { AppError, AssertionFailure } from "@keelson/base";
import { type FailureStatus, timeout } from "@keelson/api";
import type { HttpHandler } from "@keelson/ports";
import type { Auditor } from "../audit/auditor.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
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
    const { info } = context;
    const started = parts.world.clock.monoMs();
    let code = 500;
    let answer: Answer | undefined;
    let isBroken = false;
    try {
      let refusal: FailureStatus | undefined;
      for (const filter of filters) {
        ({ context, refusal } = await filter(parts, context));
        if (refusal !== undefined) break;
      }
      answer = refusal === undefined ? await serve(parts, context) : answerFailure(refusal);
      code = await respond(context, answer, parts.world);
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
    context.leaveSeat?.();
    await parts.auditor?.end(context, answer, isBroken);
    const certificateEndsMs = request.clientCertificate?.endsMs;
    if (certificateEndsMs !== undefined) metrics.certificate?.(certificateEndsMs - context.startedMs);
    metrics.record(info, code, parts.world.clock.monoMs() - started);
  };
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
    const timer = parts.world.clock.after(timeoutMs, () =>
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
