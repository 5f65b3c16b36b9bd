// Per-RPC metrics, under the names of Go's gRPC Prometheus interceptors.
import { rpcStatus, type Metrics, type RpcRegistration } from "@keelson/ports";
import { etcdserverpb, storepb } from "@keelson/wire";

const { KV } = etcdserverpb;

type Method = RpcRegistration["method"];
type Labels = Readonly<Record<string, string>>;

const codeNames: readonly string[] = [
  "OK",
  "Canceled",
  "Unknown",
  "InvalidArgument",
  "DeadlineExceeded",
  "NotFound",
  "AlreadyExists",
  "PermissionDenied",
  "ResourceExhausted",
  "FailedPrecondition",
  "Aborted",
  "OutOfRange",
  "Unimplemented",
  "Internal",
  "Unavailable",
  "DataLoss",
  "Unauthenticated",
];

/** The name of a status as gRPC libraries print it. */
export function codeName(code: number): string {
  return codeNames[code] ?? "Unknown";
}

/** The default buckets of the Prometheus client libraries. */
const handlingSeconds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** The counters of one method. */
export interface RpcMetrics {
  started(): void;
  handled(code: number, tookMs: number): void;
}

/** `timed` says whether to record latencies too. */
export function rpcMetricsOf(method: Method, { metrics, timed }: { metrics: Metrics; timed: boolean }): RpcMetrics {
  const started = metrics.counter("grpc_server_started_total", "RPCs started.");
  const handled = metrics.counter("grpc_server_handled_total", "RPCs completed, by status.");
  const ranges = metrics.counter("etcd_mvcc_range_total", "Ranges answered.");
  const seconds = timed
    ? metrics.histogram("grpc_server_handling_seconds", "Time to handle an RPC.", handlingSeconds)
    : undefined;
  const isRange = method.path === KV.Range.path || method.path === KV.RangeStream.path;
  const labels = labelsOf(method);
  const addStarted = started.bind(labels);
  const addHandled = codeNames.map((name) => handled.bind({ ...labels, grpc_code: name }));
  const record = seconds?.bind(labels) ?? (() => undefined);
  // As in etcd, every series exists from the start. An alert on a rate would otherwise miss the first failures.
  for (const add of [addStarted, ...addHandled]) add(0);
  seconds?.declare(labels);
  return {
    started: () => addStarted(1),
    handled: (code, tookMs) => {
      (addHandled[code] ?? addHandled[rpcStatus.unknown])?.(1);
      record(tookMs / 1000);
      if (isRange && code === rpcStatus.ok) ranges.add(1);
    },
  };
}

function labelsOf({ path, requestStream, responseStream }: Method): Labels {
  // The API server writes through this method, and dashboards for etcd look for its writes under KV's.
  const [, service = "", method = ""] = (path === storepb.Sessions.Txn.path ? KV.Txn.path : path).split("/");
  const kind = requestStream
    ? responseStream
      ? "bidi_stream"
      : "client_stream"
    : responseStream
      ? "server_stream"
      : "unary";
  return { grpc_type: kind, grpc_service: service, grpc_method: method };
}
