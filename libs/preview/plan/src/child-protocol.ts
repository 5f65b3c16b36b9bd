// The messages between a program and the child process that plans for it. The child has no credentials: the parent makes
// its requests, one response at a time as bytes.
import type { HttpClientRequest, HttpHeaders } from "@keelson/ports";
import type { Change } from "./change.ts";
import type { Report } from "./report.ts";

export type ToChild =
  | { readonly type: "plan"; readonly change: Change; readonly objectsMax: number }
  | {
      readonly type: "response";
      readonly id: number;
      readonly status: number;
      readonly headers: HttpHeaders;
      readonly body: Uint8Array;
    };

export type ToParent =
  | { readonly type: "request"; readonly id: number; readonly request: HttpClientRequest }
  | { readonly type: "report"; readonly report: Report }
  | { readonly type: "failure"; readonly message: string };
