// One control of the Pod Security Standards.
import type { SecuredPod, Violation } from "./subject.ts";

export type Control = {
  readonly id: string;
  /** First minor version of the policy with this control; default all. */
  readonly since?: number;
  /** Baseline controls that this stricter one supersedes. */
  readonly replaces?: readonly string[];
  readonly check: (pod: SecuredPod, minor: number) => Violation | undefined;
};

/** Whether the pod has its own user namespace, in which root is unprivileged on the host. */
export function isInUserNamespace({ spec }: SecuredPod): boolean {
  return spec.hostUsers === false;
}

export function isForWindows({ spec }: SecuredPod): boolean {
  return spec.os?.name === "windows";
}
