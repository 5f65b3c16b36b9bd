// The actions that a plan asks the kubelet to carry out.
import type { Container } from "@keelson/api";
import type { RuntimeContainer } from "../runtime-view.ts";

export type PodAction =
  | { readonly kind: "run-sandbox"; readonly attempt: number }
  | { readonly kind: "stop-sandbox"; readonly sandboxId: string }
  | { readonly kind: "remove-sandbox"; readonly sandboxId: string }
  /** Ensures that the image is present; runs concurrently with other actions. */
  | { readonly kind: "pull"; readonly container: Container; readonly policy: string }
  /** Creates and starts. */
  | {
      readonly kind: "start";
      readonly container: Container;
      readonly attempt: number;
      readonly sandboxId: string;
      readonly imageRef: string;
      /** When the container that this one replaces ended. */
      readonly replacesFinishedMs: number | undefined;
    }
  /** Stops gracefully, and kills after the grace period; runs concurrently with other actions. */
  | {
      readonly kind: "stop";
      readonly container: RuntimeContainer;
      /** The grace period for this container. */
      readonly graceSeconds: number;
      /** The pod's grace period. If it is shortened later, the stop is requested again. */
      readonly podGraceSeconds: number;
      /** The container will be restarted, whatever its exit code. */
      readonly restarts: boolean;
      readonly message: string;
    }
  /** Runs the preStop hook of a sidecar whose stop must wait for other containers. */
  | { readonly kind: "pre-stop"; readonly container: RuntimeContainer; readonly graceSeconds: number }
  /** Resizes a running container to the resources in its spec. */
  | { readonly kind: "resize"; readonly container: Container; readonly containerId: string }
  | { readonly kind: "remove-container"; readonly containerId: string };
