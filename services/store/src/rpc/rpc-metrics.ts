// Per-RPC metrics, under the names of Go's gRPC Prometheus interceptors.
import { rpcStatus, type Counter, type Histogram, type Metrics, type RpcRegistration } from "@keelson/ports";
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

export type RpcMetricsOptions = {
  readonly metrics: Metrics;
  readonly methods: readonly Method[];
  /** Whether to record latencies too. */
  readonly timed: boolean;
};

/** Counts in plain maps. Labels are built when metrics are collected. */
export class RpcMetrics {
  readonly #started: Tally;
  readonly #handled: Tally;
  readonly #ranges: Counter;
  readonly #labels: ReadonlyMap<string, Labels>;
  readonly #seconds: Histogram | undefined;

  constructor({ metrics, methods, timed }: RpcMetricsOptions) {
    const labels = (this.#labels = new Map(methods.map((method) => [method.path, labelsOf(method)])));
    const tally = (name: string, help: string): Tally => new Tally(metrics.counter(name, help), labels);
    this.#ranges = metrics.counter("etcd_mvcc_range_total", "Ranges answered.");
    const started = (this.#started = tally("grpc_server_started_total", "RPCs started."));
    const handled = (this.#handled = tally("grpc_server_handled_total", "RPCs completed, by status."));
    this.#seconds = timed
      ? metrics.histogram("grpc_server_handling_seconds", "Time to handle an RPC.", handlingSeconds)
      : undefined;
    // As in etcd, every series exists from the start. An alert on a rate would otherwise miss the first failures.
    for (const [path, ofMethod] of labels) {
      started.declare(path);
      for (const code of codeNames.keys()) handled.declare(path, code);
      this.#seconds?.declare?.(ofMethod);
    }
    metrics.onCollect(() => {
      this.#ranges.add(handled.sum(KV.Range.path, rpcStatus.ok) + handled.sum(KV.RangeStream.path, rpcStatus.ok));
      started.flush();
      handled.flush();
    });
  }

  started(path: string): void {
    this.#started.add(path);
  }

  handled(path: string, code: number, tookMs: number): void {
    this.#handled.add(path, code);
    this.#seconds?.record(tookMs / 1000, this.#labels.get(path));
  }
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

/** Sums per path and status, handed to a labelled counter from time to time. */
class Tally {
  readonly #counter: Counter;
  readonly #labels: ReadonlyMap<string, Labels>;
  readonly #sums = new Map<string, number[]>();

  constructor(counter: Counter, labels: ReadonlyMap<string, Labels>) {
    this.#counter = counter;
    this.#labels = labels;
  }

  /** Since the last flush. */
  sum(path: string, code: number): number {
    return this.#sums.get(path)?.[code] ?? 0;
  }

  /** Creates the series at the next flush. */
  declare(path: string, code = noCode): void {
    this.add(path, code, 0);
  }

  add(path: string, code = noCode, count = 1): void {
    let sums = this.#sums.get(path);
    if (sums === undefined) this.#sums.set(path, (sums = []));
    sums[code] = (sums[code] ?? 0) + count;
  }

  flush(): void {
    for (const [path, sums] of this.#sums) {
      const labels = this.#labels.get(path) ?? {};
      sums.forEach((sum, code) => {
        this.#counter.add(sum, code === noCode ? labels : { ...labels, grpc_code: codeNames[code] ?? "Unknown" });
      });
      sums.length = 0;
    }
  }
}

/** Beyond every status code. */
const noCode = 17;
