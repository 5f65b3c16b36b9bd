// etcd's JSON gateway: POST /v3/... with an RPC's request as JSON. A stream has one line per message, `{"result": ...}`
// or a final `{"error": ...}`. Calls go through the same guarded handlers as gRPC, with the token from the
// Authorization header. As in etcd, a client certificate does not identify the user here.
import { emptyBytes, strictText, utf8 } from "@keelson/base";
import {
  type Clock,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  RpcError,
  type RpcMethod,
  RpcPieces,
  type RpcRegistration,
  rpcStatus,
  type StreamHandler,
  type UnaryHandler,
} from "@keelson/ports";
import { JsonError, jsonMethods, messageFromJson, messageToJson, messageToJsonPieces } from "@keelson/wire";
import { gatewayAnswerBytesMax, gatewayBodyOverheadBytes, gatewayPieceLength } from "../limits.ts";
import { GatewayCall } from "./gateway-call.ts";
import { errorBody, errorLine, failureOf } from "./http-status.ts";
import { jsonObjects } from "./json-values.ts";
import { gatewayRoutes } from "./routes.ts";
import { isWebSocketRequest, overWebSocket } from "./web-socket.ts";

export type GatewayOptions = {
  readonly registrations: readonly RpcRegistration[];
  readonly maxRequestBytes: number;
  readonly clock: Clock;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
};

type Method = RpcMethod<unknown, unknown>;
type Codec = {
  readonly registration: RpcRegistration;
  readonly method: Method;
  readonly decode: (text: string) => unknown;
  /** Normalizes a response, which may already be encoded, to a message object. */
  readonly read: (message: unknown) => object;
  /** The name of the response message type. */
  readonly answers: string;
};

const json = { "content-type": "application/json" };
const plain = { "content-type": "text/plain; charset=utf-8", "x-content-type-options": "nosniff" };

/** Serves the paths of `isGatewayPath`. `headers` are added to every response. */
export function createGateway(options: GatewayOptions) {
  const codecs = new Map(
    options.registrations.map((registration) => [registration.method.path, codecOf(registration)]),
  );
  // Base64 adds a third, and field names add more.
  const bodyBytesMax = 2 * options.maxRequestBytes + gatewayBodyOverheadBytes;
  return (headers: Readonly<Record<string, string>>): HttpHandler =>
    async (httpRequest, httpResponse) => {
      const codec = codecs.get(gatewayRoutes.get(httpRequest.path) ?? "");
      const { switchProtocols } = httpResponse;
      const { request, response } =
        codec !== undefined && switchProtocols !== undefined && isWebSocketRequest(httpRequest)
          ? overWebSocket(httpRequest, switchProtocols)
          : { request: httpRequest, response: httpResponse };
      if (codec === undefined || request.method !== "POST") {
        const [status, text] = codec === undefined ? [404, "Not Found\n"] : [405, "Method Not Allowed\n"];
        response.head(status as number, { ...plain, ...headers });
        response.end(utf8(text as string));
        return;
      }
      const answer = new ResponseWriter(response, headers, { collectsLines: response !== httpResponse });
      const call = new GatewayCall(request, response);
      const ends = { call, answer, clock: options.clock, pause: options.pause };
      try {
        if (codec.registration.kind === "unary") await serveUnary(codec, await readText(request, bodyBytesMax), ends);
        else await serveStream(codec, requestTexts(codec, request, bodyBytesMax), ends);
      } catch (error) {
        answer.fail(error);
      } finally {
        call.close();
      }
    };
}

type Ends = Pick<GatewayOptions, "clock" | "pause"> & { readonly call: GatewayCall; readonly answer: ResponseWriter };

/** Writes a call's response, as one body or as a stream of lines. */
class ResponseWriter {
  /** True on a WebSocket, which sends a line as one message. */
  readonly collectsLines: boolean;
  readonly #response: HttpResponse;
  readonly #headers: Readonly<Record<string, string>>;
  #begun = false;

  constructor(
    response: HttpResponse,
    headers: Readonly<Record<string, string>>,
    { collectsLines }: { readonly collectsLines: boolean },
  ) {
    this.collectsLines = collectsLines;
    this.#response = response;
    this.#headers = headers;
  }

  whole(text: string): void {
    const bytes = utf8(text);
    this.#response.head(200, { ...json, ...this.#headers, "content-length": String(bytes.length) });
    this.#response.end(bytes);
  }

  begin(): void {
    if (this.#begun) return;
    this.#begun = true;
    this.#response.head(200, { ...json, ...this.#headers }, { flush: true });
  }

  piece(text: string): boolean {
    this.begin();
    return this.#response.write(utf8(text));
  }

  drained(): Promise<void> {
    return this.#response.drained();
  }

  end(): void {
    this.begin();
    this.#response.end();
  }

  fail(error: unknown): void {
    const failure = failureOf(error);
    if (this.#begun) {
      this.#response.end(utf8(errorLine(failure)));
      return;
    }
    this.#response.head(failure.status, { ...json, ...this.#headers });
    this.#response.end(utf8(errorBody(failure)));
  }
}

async function serveUnary(codec: Codec, body: string, { call, answer, clock, pause }: Ends): Promise<void> {
  const handler = codec.registration.handler as unknown as UnaryHandler<unknown, unknown>;
  const result = await call.limited(clock, () => handler(codec.decode(body), call));
  const message = codec.read(result instanceof RpcPieces ? await joined(result) : result);
  const pieces = messageToJsonPieces(codec.answers, message, gatewayPieceLength);
  const first = pieces.next();
  let next = pieces.next();
  if (next.done === true) return answer.whole(first.value ?? "");
  answer.piece(first.value ?? "");
  // A large response is encoded and sent in pieces, so that the member can answer heartbeats meanwhile.
  for (; next.done !== true && !call.cancelled; next = pieces.next()) {
    if (!answer.piece(next.value)) await answer.drained();
    await pause();
  }
  answer.end();
}

/** The requests of a streaming call, as they arrive. */
async function* requestTexts(codec: Codec, request: HttpRequest, bytesMax: number): AsyncGenerator<string> {
  if (codec.method.requestStream) yield* jsonObjects(request.pieces(), bytesMax);
  else yield await readText(request, bytesMax);
}

async function serveStream(codec: Codec, texts: AsyncGenerator<string>, { call, answer, clock }: Ends): Promise<void> {
  const handler = codec.registration.handler as unknown as StreamHandler<unknown, unknown>;
  // The first request is read before the response begins, so that an invalid one gets an error status.
  const first = await texts.next();
  const decoded = first.done === true ? [] : [codec.decode(first.value)];
  async function* requests(): AsyncGenerator<unknown> {
    yield* decoded;
    for await (const text of texts) yield codec.decode(text);
  }
  const sink = {
    send: (message: unknown) => answer.piece(`{"result":${messageToJson(codec.answers, codec.read(message))}}\n`),
    sendPieces: (message: RpcPieces) => sendInPieces(codec, message, { call, answer }),
    drained: () => answer.drained(),
    // A stream of requests gets its status with the first response, so that a failed keep-alive is not a 200.
    flushHeaders: () => (codec.method.requestStream ? undefined : answer.begin()),
  };
  await call.limited(clock, () => handler(requests(), sink, call));
  answer.end();
}

/**
 * Sends one line of a stream. As in a watch's response, the first piece has all fields but the last, which is a list, and each
 * further piece has only items of that list.
 */
async function sendInPieces(
  codec: Codec,
  message: RpcPieces,
  { call, answer }: Pick<Ends, "call" | "answer">,
): Promise<void> {
  if (answer.collectsLines) refuseIfTooLarge(message);
  let pieces = 0;
  for await (const piece of message.pieces) {
    const text = messageToJson(codec.answers, codec.read(piece));
    let line = `{"result":${text.slice(0, -"}".length)}`;
    if (pieces > 0) line = `,${text.slice(pieces === 1 ? 1 : text.indexOf("[") + 1, -"]}".length)}`;
    pieces++;
    if (!answer.piece(line)) await answer.drained();
    if (call.cancelled) return;
  }
  answer.piece(pieces > 1 ? "]}}\n" : "}}\n");
}

async function joined(message: RpcPieces): Promise<Uint8Array> {
  refuseIfTooLarge(message);
  // The first piece comes only when the member has memory for the whole.
  let bytes: Uint8Array | undefined;
  let at = 0;
  for await (const piece of message.pieces) {
    bytes ??= new Uint8Array(message.byteLength);
    bytes.set(piece, at);
    at += piece.length;
  }
  return bytes ?? emptyBytes;
}

function refuseIfTooLarge({ byteLength }: RpcPieces): void {
  if (byteLength <= gatewayAnswerBytesMax) return;
  const text = `the response of ${byteLength} bytes is larger than the gateway's maximum; use a limit, or fragments`;
  throw new RpcError(rpcStatus.resourceExhausted, text);
}

async function readText(request: HttpRequest, bytesMax: number): Promise<string> {
  const text = strictText(await request.body(bytesMax));
  if (text === undefined) throw new JsonError("the body is not UTF-8");
  return text;
}

function codecOf(registration: RpcRegistration): Codec {
  const method = registration.method as unknown as Method;
  const types = jsonMethods[method.path];
  return {
    registration,
    method,
    // The round trip through the wire format fills in default values.
    decode: (text) =>
      method.decodeRequest(
        method.encodeRequest((text.trim() === "" ? {} : messageFromJson(types?.request ?? "", text)) as never),
      ),
    answers: types?.response ?? "",
    read: (message) => {
      const bytes = message instanceof Uint8Array ? message : method.encodeResponse(message as never);
      return method.decodeResponse(bytes) as object;
    },
  };
}
