// The forms of the kubelet API's responses.
import { utf8 } from "@keelson/base";
import type { HttpResponse } from "@keelson/ports";

export function plain(response: HttpResponse, body: string): void {
  response.head(200, { "content-type": "text/plain; charset=utf-8" });
  response.end(utf8(body));
}

export function json(response: HttpResponse, code: number, body: unknown): void {
  response.head(code, { "content-type": "application/json" });
  response.end(utf8(JSON.stringify(body)));
}

export function fail(response: HttpResponse, code: number, reason: string, message: string): void {
  json(response, code, { kind: "Status", apiVersion: "v1", metadata: {}, status: "Failure", message, reason, code });
}
