// Conditions of an autoscaler, in the order in which they were first set.
import { formatTime, type HorizontalPodAutoscalerCondition as Condition } from "@keelson/api";

export type ConditionDetails = { readonly reason: string; readonly message: string };

/** Whether the target can be scaled, whether metrics are available, and whether a limit applies. */
export type ConditionType = "AbleToScale" | "ScalingActive" | "ScalingLimited";

export class Conditions {
  readonly #nowMs: number;
  #list: readonly Condition[];

  constructor(nowMs: number, present: readonly Condition[] | undefined) {
    this.#nowMs = nowMs;
    this.#list = present ?? [];
  }

  get list(): readonly Condition[] {
    return this.#list;
  }

  set(type: ConditionType, holds: boolean, { reason, message }: ConditionDetails): this {
    const status = holds ? "True" : "False";
    const before = this.#list.find((condition) => condition.type === type);
    const lastTransitionTime = before?.status === status ? before.lastTransitionTime : formatTime(this.#nowMs);
    const condition: Condition = { type, status, lastTransitionTime, reason, message };
    this.#list =
      before === undefined
        ? [...this.#list, condition]
        : this.#list.map((each) => (each === before ? condition : each));
    return this;
  }
}
