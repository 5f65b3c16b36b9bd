// Records a Warning Event on an Ingress for each of its annotations and paths that this controller cannot serve.
import { type Ingress, keyOf, type ObjectKey } from "@keelson/api";
import type { EventRecorder } from "@keelson/control";
import { problemsOf } from "./routes/route-table.ts";

export class AnnotationEvents {
  readonly #recorder: EventRecorder;
  /** What was last reported for each Ingress, so that a status update does not repeat it. */
  readonly #reported = new Map<ObjectKey, string>();

  constructor(recorder: EventRecorder) {
    this.#recorder = recorder;
  }

  report(ingress: Ingress): void {
    const { namespace, name = "", uid, resourceVersion } = ingress.metadata;
    const problems = problemsOf(ingress);
    const state = [uid, ...problems].join("\n");
    if (this.#reported.get(keyOf(ingress)) === state) return;
    this.#reported.set(keyOf(ingress), state);
    const subject = { apiVersion: "networking.k8s.io/v1", kind: "Ingress", namespace, name, uid, resourceVersion };
    for (const message of problems)
      this.#recorder.record({ subject, type: "Warning", reason: "Unsupported", message }, "keelson-ingress");
  }

  forget(key: ObjectKey): void {
    this.#reported.delete(key);
  }
}
