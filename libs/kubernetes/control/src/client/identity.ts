// How a request says who sends it, and what a person is told when the server does not accept that.
import { type JsonObject, listAt, objectAt, textAt } from "@keelson/api";
import { toHeaderValue, utf8 } from "@keelson/base";
import type { HttpClientResponse, HttpHeaders, HttpOrigin } from "@keelson/ports";
import { failureOf, readJson } from "./body.ts";
import type { ClientConfig } from "./kubeconfig.ts";
import { type Entry, invalid, setting } from "./kubeconfig-files.ts";
import { plainMessageLengthMax } from "./limits.ts";

/** The headers with which a kubeconfig's user acts as another. Upstream needs a line for each group and extra value. */
export type Impersonation = {
  readonly headers: HttpHeaders;
  readonly repeated: Readonly<Record<string, readonly string[]>>;
};

/** Reads `as`, `as-uid`, `as-groups` and `as-user-extra`. */
export function impersonationOf({ fields, title }: Entry): Impersonation | undefined {
  const user = setting(fields, "as");
  const uid = setting(fields, "as-uid");
  const extra = objectAt(fields, "as-user-extra");
  const valuesOf = (of: JsonObject, name: string): string[] =>
    listAt(of, name).map((value) => toHeaderValue(textAt(value)));
  const lists = [
    ["impersonate-group", valuesOf(fields, "as-groups")] as const,
    ...Object.keys(extra).map((key) => [`impersonate-extra-${encodeURIComponent(key)}`, valuesOf(extra, key)] as const),
  ].filter(([, values]) => values.length > 0);
  if (user === undefined && (uid !== undefined || lists.length > 0))
    throw invalid(`${title} has as-uid, as-groups or as-user-extra, which need as`);
  if (user === undefined) return undefined;
  const headers = {
    "impersonate-user": toHeaderValue(user),
    ...(uid !== undefined && { "impersonate-uid": toHeaderValue(uid) }),
  };
  return { headers, repeated: Object.fromEntries(lists) };
}

/** The single-valued headers of the configuration's identity. Call it for each request, since a token may be rotated. */
export function identityHeaders({ token, basicAuth, impersonation }: ClientConfig): HttpHeaders {
  const authorization = token === undefined ? basicAuth && `Basic ${basicAuth}` : `Bearer ${token}`;
  return { ...impersonation?.headers, ...(authorization !== undefined && { authorization }) };
}

/** Adds `advice` to the message of each 401, which is otherwise the one word "Unauthorized". */
export function advisingOnRejection(origin: HttpOrigin, advice: string): HttpOrigin {
  async function* withAdvice(response: HttpClientResponse): AsyncGenerator<Uint8Array> {
    const failure = failureOf(401, await readJson(response), undefined);
    const message = `${failure.message.slice(0, plainMessageLengthMax)}: ${advice}`;
    yield utf8(JSON.stringify({ apiVersion: "v1", kind: "Status", status: "Failure", ...failure, message }));
  }
  return {
    upgrade: (request) => origin.upgrade(request),
    close: () => origin.close(),
    request: async (request) => {
      const response = await origin.request(request);
      if (response.status !== 401) return response;
      const headers = { "content-type": "application/json" };
      return { status: 401, headers, body: withAdvice(response), cancel: () => response.cancel() };
    },
  };
}
