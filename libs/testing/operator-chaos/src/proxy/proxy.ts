// The server in the operator's kubeconfig. It passes bodies through as bytes, so JSON and protobuf work alike, and
// leaves the faults to the Injector of the current run.
import { type FailureStatus, failure, serviceUnavailable } from "@keelson/api";
import { AppError, messageOf, utf8 } from "@keelson/base";
import type { HttpHandler, HttpHeaders, HttpOrigin, HttpRequest, HttpResponse } from "@keelson/ports";
import { parseQuery, parseRequestInfo, type RequestInfo } from "@keelson/rest";
import { repeatedAmong } from "@keelson/stream-proxy";
import { requestBytesMax } from "../limits.ts";
import type { Answer, Injector } from "./injector.ts";

/** The user that the history names as the author of the operator's writes. */
export const operatorUser = "operator";

export type ProxyOptions = {
  readonly upstream: HttpOrigin;
  /** The administrator's, which is in the operator's kubeconfig. The API server checks it. */
  readonly token: string;
};

/** Those of one connection, and compression, which would hide where the events of a watch end. */
const notForwarded = /^(?::|(?:host|connection|keep-alive|transfer-encoding|content-length|accept-encoding|te)$)/;

export class FaultProxy {
  /** Undefined between runs. */
  injector: Injector | undefined;
  readonly #options: ProxyOptions;
  readonly #unanswered = new Set<Promise<Answer>>();

  constructor(options: ProxyOptions) {
    this.#options = options;
  }

  get isBusy(): boolean {
    return this.#unanswered.size > 0;
  }

  /** Resolves when the requests that have arrived so far have had their effect. */
  async drain(): Promise<void> {
    await Promise.allSettled(this.#unanswered);
  }

  readonly handle: HttpHandler = async (request, response) => {
    const { injector } = this;

    if (injector === undefined) return sendStatus(response, serviceUnavailable("no run is in progress"));
    if (response.switchProtocols !== undefined)
      return sendStatus(response, failure(400, "BadRequest", "the simulated nodes run no containers to connect to"));
    const info = parseRequestInfo(request.method, request.path, parseQuery(request.query));
    if (info === undefined) return sendStatus(response, failure(400, "BadRequest", "the path is malformed"));
    const pending = this.#answer(injector, request, info);
    this.#unanswered.add(pending);
    const answer = await pending.finally(() => this.#unanswered.delete(pending));
    if ("code" in answer)
      return info.verb === "watch" ? sendWatchError(response, answer) : sendStatus(response, answer);
    const isWatch = info.verb === "watch" && answer.status === 200;
    response.onClose(() => answer.cancel());
    response.head(answer.status, forwardable(answer.headers), { flush: isWatch });
    try {
      if (isWatch) return await injector.relayWatch(info, answer, response);
      for await (const chunk of answer.body) if (!response.write(chunk)) await response.drained();
    } catch (error) {
      // One side has gone. The other one sees the end of the body.
      if (!(error instanceof AppError)) throw error;
    }
    if (!isWatch) response.end();
  };

  async #answer(injector: Injector, request: HttpRequest, info: RequestInfo): Promise<Answer> {
    const { method, path } = request;
    const isAdministrator =
      request.headers["authorization"] === `Bearer ${this.#options.token}` && !("impersonate-user" in request.headers);
    const user = isAdministrator ? { "impersonate-user": operatorUser, "impersonate-group": "system:masters" } : {};
    const headers = { ...forwardable(request.headers), ...user };
    const repeated = repeatedAmong(headers, request);
    try {
      const body = await request.body(requestBytesMax);
      const forward = (changed?: URLSearchParams) => {
        const query = changed?.toString() ?? request.query;
        const target = query === "" ? path : `${path}?${query}`;
        return this.#options.upstream.request({ method, target, headers, repeated, ...(body.length > 0 && { body }) });
      };
      return await injector.answer({ info, query: new URLSearchParams(request.query), body, forward });
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return serviceUnavailable(messageOf(error));
    }
  }
}

function forwardable(headers: HttpHeaders): HttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !notForwarded.test(name)));
}

function sendStatus(response: HttpResponse, status: FailureStatus): void {
  response.head(status.code, { "content-type": "application/json" });
  response.end(utf8(JSON.stringify(status)));
}

/** As the watch cache does it: the watch begins, and its only event is the error. */
function sendWatchError(response: HttpResponse, status: FailureStatus): void {
  response.head(200, { "content-type": "application/json" });
  response.end(utf8(`${JSON.stringify({ type: "ERROR", object: status })}\n`));
}
