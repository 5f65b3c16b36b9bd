// Events and trace spans for a pod's actions.
import type { Container, EventNote } from "@keelson/api";
import type { Span } from "@keelson/ports";
import type { ExecutorHost, ExecutorWorld } from "./executor-world.ts";

/** Records an Event; with a container it points at that one. */
export function note(
  world: Pick<ExecutorWorld, "events">,
  host: Pick<ExecutorHost, "pod">,
  type: EventNote["type"],
  reason: string,
  message: string,
  container?: { readonly name: string },
): void {
  const { metadata, spec } = host.pod;
  const lists = ["initContainers", "ephemeralContainers"] as const;
  const list = lists.find((key) => spec?.[key]?.some(({ name }) => name === container?.name)) ?? "containers";
  world.events.record(
    {
      type,
      reason,
      message,
      subject: {
        apiVersion: "v1",
        kind: "Pod",
        namespace: metadata?.namespace,
        name: metadata?.name ?? "",
        uid: metadata?.uid,
        resourceVersion: metadata?.resourceVersion,
        ...(container === undefined ? {} : { fieldPath: `spec.${list}{${container.name}}` }),
      },
    },
    "kubelet",
  );
}

/** Starts a span for a startup step, in the trace of the change that led to the pod. */
export function spanOf(world: ExecutorWorld, host: ExecutorHost, name: string, container?: Container): Span {
  const { metadata } = host.pod;
  return world.telemetry.span(name, {
    parent: host.traceparent,
    attributes: {
      pod: `${metadata?.namespace}/${metadata?.name}`,
      node: world.nodeName,
      ...(container === undefined ? {} : { container: container.name }),
    },
  });
}
