// An RPC of texts: for tests that are about connections, not about messages.
import { text, utf8 } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";

export function textMethod(path: string, responseStream = false): RpcMethod<string, string> {
  return {
    path,
    requestStream: false,
    responseStream,
    encodeRequest: (message) => utf8(message),
    decodeRequest: text,
    encodeResponse: (message) => utf8(message),
    decodeResponse: text,
  };
}
