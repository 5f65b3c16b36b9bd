// Admission webhook latency and rejection metrics, under upstream's names. Check them first when writes are slow.
import type { Metrics } from "@keelson/ports";

export type WebhookCallRecord = {
  readonly name: string;
  readonly mutating: boolean;
  readonly operation: string;
  readonly elapsedMs: number;
  /** The status code returned to the client; undefined if the request was admitted. */
  readonly refusedWith: number | undefined;
  /** True when the webhook itself failed. */
  readonly isFailure: boolean;
};

const buckets = [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25];

export function webhookRecorder(metrics: Metrics): (call: WebhookCallRecord) => void {
  const seconds = metrics.histogram(
    "apiserver_admission_webhook_admission_duration_seconds",
    "Admission webhook latency in seconds, by name, operation and type.",
    buckets,
  );
  const rejections = metrics.counter(
    "apiserver_admission_webhook_rejection_count",
    "Number of requests rejected by an admission webhook or because a webhook call failed.",
  );
  const failedOpen = metrics.counter(
    "apiserver_admission_webhook_fail_open_count",
    "Number of admission webhook failures ignored because of failurePolicy Ignore.",
  );
  return ({ name, mutating, operation, elapsedMs, refusedWith, isFailure }) => {
    const type = mutating ? "admit" : "validating";
    seconds.record(elapsedMs / 1000, { name, type, operation, rejected: String(refusedWith !== undefined) });
    if (refusedWith !== undefined)
      rejections.add(1, {
        name,
        type,
        operation,
        error_type: isFailure ? "calling_webhook_error" : "no_error",
        rejection_code: String(refusedWith),
      });
    else if (isFailure) failedOpen.add(1, { name, type });
  };
}
