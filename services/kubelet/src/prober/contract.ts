// The prober: how the kubelet makes HTTP, TCP and gRPC checks for probes and hooks. Real pods are contacted over their
// network; for simulated pods the runtime provides the result.
import type { Container, HTTPGetAction, Pod } from "@keelson/api";
import type { RuntimePod } from "@keelson/pods";

export type ProbeResult = {
  /** Undefined if the probe could not be run, which is neither a success nor a failure. */
  readonly passed: boolean | undefined;
  readonly output: string;
  /** The probe failed with an error, rather than with an answer. */
  readonly isError?: boolean;
  /** Of an HTTP response. */
  readonly status?: number;
  /** Set if the probe succeeded with a warning. */
  readonly warning?: string;
};

export type ProbeTarget = {
  readonly pod: Pod;
  readonly runtime: RuntimePod;
  readonly container: Container;
  readonly containerId: string;
};

export interface Prober {
  /** Passed: a status from 200 to 399. The purpose goes into the User-Agent. */
  http(
    target: ProbeTarget,
    action: HTTPGetAction,
    timeoutMs: number,
    purpose?: "probe" | "lifecycle",
  ): Promise<ProbeResult>;
  /** Passed: something accepts the connection. */
  tcp(target: ProbeTarget, where: Place, timeoutMs: number): Promise<ProbeResult>;
  /** Passed: the standard health service says SERVING. */
  grpc(
    target: ProbeTarget,
    where: { readonly port: number; readonly service: string },
    timeoutMs: number,
  ): Promise<ProbeResult>;
}

export type Place = {
  /** Undefined: the pod itself. */
  readonly host: string | undefined;
  readonly port: number | string;
};
