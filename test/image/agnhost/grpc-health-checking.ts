// The gRPC health service (grpc.health.v1), healthy for a time or until it is told otherwise over HTTP.
import { createServer, type ServerHttp2Stream } from "node:http2";
import { parseFlags } from "./flags.ts";
import { fatal, log } from "./go-text.ts";
import { serveHttp } from "./http-routes.ts";

const SERVING = 1;
const NOT_SERVING = 2;
/** gRPC's status codes. */
const OK = "0";
const NOT_FOUND = "5";
const UNIMPLEMENTED = "12";

export function run(args: readonly string[]): void {
  const { flags } = parseFlags(args, { port: 5000, "http-port": 8080, "delay-unhealthy-sec": -1, service: "" });
  const started = performance.now();
  let forced: typeof SERVING | typeof NOT_SERVING | undefined;
  const status = (): number => {
    const delay = flags["delay-unhealthy-sec"];
    const isOver = delay >= 0 && performance.now() - started >= delay * 1000;
    return forced === NOT_SERVING || isOver ? NOT_SERVING : SERVING;
  };

  log(`Http server starting to listen on :${flags["http-port"]}`);
  serveHttp(flags["http-port"], {
    "/make-serving": ({ response }) => response.end(String((forced = SERVING))),
    "/make-not-serving": ({ response }) => response.end(String((forced = NOT_SERVING))),
  });

  log(`gRPC server starting to listen on :${flags.port}`);
  createServer()
    .on("error", (error) => fatal(error.message))
    .on("stream", (stream, headers) => {
      const chunks: Buffer[] = [];
      stream.on("error", (error) => log(error.message));
      stream.on("data", (chunk: Buffer) => chunks.push(chunk));
      stream.on("end", () => {
        if (headers[":path"] !== "/grpc.health.v1.Health/Check") return answer(stream, UNIMPLEMENTED);
        if (serviceOf(Buffer.concat(chunks)) !== flags.service) return answer(stream, NOT_FOUND, "unknown service");
        // HealthCheckResponse: field 1, a number.
        return answer(stream, OK, "", Buffer.from([0x08, status()]));
      });
    })
    .listen(flags.port);
}

/** Of a framed HealthCheckRequest: five bytes of gRPC, then field 1, a text shorter than 128 bytes. */
function serviceOf(frame: Buffer): string {
  return frame.length > 7 ? frame.subarray(7, 7 + (frame[6] as number)).toString() : "";
}

function answer(stream: ServerHttp2Stream, status: string, message = "", body?: Buffer): void {
  const trailers = { "grpc-status": status, ...(message !== "" && { "grpc-message": message }) };
  stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers(trailers));
  if (body === undefined) stream.end();
  else stream.end(Buffer.concat([Buffer.from([0, 0, 0, 0, body.length]), body]));
}
