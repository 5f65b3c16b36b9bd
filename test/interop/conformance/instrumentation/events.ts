// Events, in both the core and the events.k8s.io group.
import { supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";

const core = supportsOperations({
  at: "api/v1",
  resource: "events",
  object: {
    involvedObject: { kind: "Pod", name: "web", namespace: "{namespace}" },
    reason: "Test",
    message: "This is a test event",
    type: "Normal",
  },
});

const newer = supportsOperations({
  at: "apis/events.k8s.io/v1",
  resource: "events",
  object: {
    regarding: { kind: "Pod", name: "web", namespace: "{namespace}" },
    action: "Do",
    reason: "Test",
    type: "Normal",
    eventTime: "2026-01-01T00:00:00.000000Z",
    reportingController: "test-controller",
    reportingInstance: "test-node",
  },
});

export const tests: Tests = {
  "Events should manage the lifecycle of an event": core,
  "Events should delete a collection of events": core,
  "Events API should ensure that an event can be fetched, patched, deleted, and listed": newer,
  "Events API should delete a collection of events": newer,
};
