// Reads a JSON document from an HTTP server on a Unix socket.
import { text } from "node:stream/consumers";
import { AppError, messageOf } from "@keelson/base";
import { get } from "./node-http.ts";

/** Throws AppError `net.unreachable` unless a whole document arrives in time, with status 200. */
export async function readSocketJson(socketPath: string, path: string, timeoutMs: number): Promise<unknown> {
  try {
    return await new Promise((resolve, reject) => {
      const options = { socketPath, path, agent: false, signal: AbortSignal.timeout(timeoutMs) };
      get(options, (response) => {
        if (response.statusCode === 200) resolve(text(response).then((body) => JSON.parse(body) as unknown));
        else reject(new Error(`status ${response.resume().statusCode}`));
      }).on("error", reject);
    });
  } catch (error) {
    throw new AppError("net.unreachable", messageOf(error), { cause: error, retryable: true });
  }
}
