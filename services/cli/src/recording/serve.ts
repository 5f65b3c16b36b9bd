// Serves a recording from the process that has it open: on loopback for its owner, and at another address if it is shared.
import { randomBytes } from "node:crypto";
import { compressGzip, createNodeHttpServer } from "@keelson/adapters/http";
import { createNodeClock, createNodeEntropy } from "@keelson/adapters/node";
import { createNodeTelemetry } from "@keelson/adapters/telemetry";
import { serviceUnavailable } from "@keelson/api";
import { messageOf, utf8 } from "@keelson/base";
import type { HttpHandler, HttpListenOptions } from "@keelson/ports";
import { createScope } from "@keelson/process";
import type { RecordedWorld, RecordingSource } from "@keelson/service-apiserver";
import type { OwnerAccess, RecordingDirectory } from "./directory.ts";
import { digestsOf, identityPath } from "./shared-identity.ts";

/** `cleanup` stops its scope. */
export async function createRecordingWorld(
  cleanup: AsyncDisposableStack,
  onFailure?: (error: unknown) => void,
): Promise<RecordedWorld> {
  const clock = createNodeClock();
  const telemetry = await createNodeTelemetry({
    service: "keelson",
    instance: "record",
    level: "error",
    otlpEndpoint: undefined,
  });
  const scope = createScope("record", {
    clock,
    onFailure: (path, cause) =>
      onFailure === undefined ? telemetry.logger.log("error", path, { cause }) : onFailure(cause),
  });
  cleanup.defer(() => telemetry.shutdown());
  cleanup.defer(() => scope.stop());
  return { clock, scope, telemetry, entropy: createNodeEntropy(), compress: compressGzip };
}

export type ServeOptions = RecordingSource & {
  readonly directory: RecordingDirectory;
  readonly shared?: HttpListenOptions | undefined;
};

/** The API server takes memory, so it is loaded only when somebody asks. */
export async function serveRecording(
  world: RecordedWorld,
  options: ServeOptions,
  cleanup: AsyncDisposableStack,
): Promise<OwnerAccess> {
  const token = randomBytes(16).toString("hex");
  let loading: Promise<HttpHandler> | undefined;
  const load = async (): Promise<HttpHandler> => {
    if (options.status().start === undefined) throw new Error("the recorder is still listing the cluster");
    const { createRecordingServer } = await import("@keelson/service-apiserver");
    return createRecordingServer(world, options, token);
  };
  const handler: HttpHandler = async (request, response) => {
    if (request.path === identityPath) {
      response.head(200, { "content-type": "application/json" });
      return response.end(utf8(JSON.stringify(digestsOf(options.status().cluster, request.query))));
    }
    const loaded = await (loading ??= load()).catch((error: unknown) => {
      loading = undefined;
      response.head(503, { "content-type": "application/json" });
      response.end(utf8(JSON.stringify(serviceUnavailable(messageOf(error)))));
    });
    await loaded?.(request, response);
  };
  const listen = async (where: HttpListenOptions): Promise<string> => {
    const listener = await createNodeHttpServer().listen(where, handler);
    cleanup.defer(() => listener.close(0));
    return listener.address;
  };
  if (options.shared !== undefined) await listen(options.shared);
  const access = { url: `http://${await listen({ address: "127.0.0.1:0", tls: undefined })}`, token };
  options.directory.publish(access, cleanup);
  return access;
}
