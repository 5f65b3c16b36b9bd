// Conditions of an autoscaler, in the order in which they were first set.
import {
  formatTime,
  type HorizontalPodAutoscaler,
  type HorizontalPodAutoscalerCondition as Condition,
} from "@keelson/api";

export type ConditionDetails = { readonly reason: string; readonly message: string };

/** Whether the target can be scaled, whether metrics are available, whether a limit applies, and who scaled it to zero. */
export type ConditionType = "AbleToScale" | "ScalingActive" | "ScalingLimited" | "ScaledToZero";

export class Conditions {
  readonly #nowMs: number;
  readonly #generation: { readonly observedGeneration?: number };
  #list: readonly Condition[];

  constructor(nowMs: number, { metadata: { generation }, status }: HorizontalPodAutoscaler) {
    this.#nowMs = nowMs;
    this.#generation = generation === undefined ? {} : { observedGeneration: generation };
    this.#list = status?.conditions ?? [];
  }

  /** Undefined if there is no such condition. */
  holds(type: ConditionType): boolean | undefined {
    const condition = this.#list.find((one) => one.type === type);
    return condition === undefined ? undefined : condition.status === "True";
  }

  get list(): readonly Condition[] {
    return this.#list;
  }

  set(type: ConditionType, holds: boolean, { reason, message }: ConditionDetails): this {
    const status = holds ? "True" : "False";
    const before = this.#list.find((condition) => condition.type === type);
    const lastTransitionTime = before?.status === status ? before.lastTransitionTime : formatTime(this.#nowMs);
    const condition: Condition = { type, status, lastTransitionTime, reason, message, ...this.#generation };
    this.#list =
      before === undefined
        ? [...this.#list, condition]
        : this.#list.map((each) => (each === before ? condition : each));
    return this;
  }
}
