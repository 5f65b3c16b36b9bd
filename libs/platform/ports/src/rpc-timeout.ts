// gRPC's `grpc-timeout` header, which the JSON gateway takes too.

const unitMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };

/** The longest delay of a timer. */
export const timerMsMax = 2 ** 31 - 1;

/** In ms; undefined when absent or malformed. */
export function readRpcTimeout(header: string | undefined): number | undefined {
  if (header === undefined) return undefined;
  const parts = /^(\d{1,8})([HMSmun])$/.exec(header);
  if (parts === null) return undefined;
  return Math.min(Math.ceil(Number(parts[1]) * (unitMs[parts[2] ?? ""] ?? 0)), timerMsMax);
}
