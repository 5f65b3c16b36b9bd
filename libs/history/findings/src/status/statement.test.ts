// Proves that a status of any shape is read by its words, and that each reading has a near miss that reads otherwise.
import type { JsonObject } from "@keelson/api";
import { expect, test } from "vitest";
import { ago, crd } from "../../testing/objects.ts";
import { statementOf } from "./statement.ts";

/** A status with conditions that are written as `TYPE STATUS REASON`. */
const having = (...conditions: readonly string[]): JsonObject => ({
  conditions: conditions.map((text, index) => {
    const [type = "", status = "", reason = ""] = text.split(" ");
    return { type, status, reason, lastTransitionTime: ago(100 - index) };
  }),
});
const parent = (status: string, observedGeneration: number) => ({
  conditions: [{ type: "Accepted", status, observedGeneration }],
});

test.for<readonly [JsonObject, string | undefined]>([
  [having("Available True", "Degraded True"), "bad"],
  [having("Degraded False"), "good"],
  [having("Degraded Unknown"), undefined],
  [having("Ready True", "Synced False"), "unmet"],
  [having("Ready True", "BackupReady False"), "unclear"],
  [having("Ready True", "ContinuousArchiving False ContinuousArchivingFailing"), "bad"],
  [having("Ready True", "ContinuousArchiving False"), "unclear"],
  [having("Ready True", "ContinuousArchiving Unknown"), "unclear"],
  [having("Ready True", "ContinuousArchiving False Disabled"), "good"],
  [having("Ready True", "Backup False NoBackupFound"), "unclear"],
  [having("Ready True", "Fallback False NoFallbackFound", "Progressing False", "DiskPressure False"), "good"],
  [{ phase: "Running", ...having("Replicated False") }, "unclear"],
  [having("BackupReady False"), "unmet"],
  [having("UpdateAvailable False"), undefined],
  [having("Ready False InstallFailed"), "bad"],
  [having("Ready False Progressing"), "busy"],
  [having("Ready False Paused"), "idle"],
  [having("Ready False", "Ready True"), "good"],
  [having("Ready True", "Ready False"), "unmet"],
  [having("Ready True", "NoErrors True", "Warning True"), "good"],
  [having("Ready True", "NotReady True"), "bad"],
  [having("NotReady True", "Ready True"), "good"],
  [having("Complete True"), "good"],
  [having("Complete True JobFailed"), "bad"],
  [having("Succeeded Unknown Running"), "good"],
  [{ conditions: [{ type: "ComparisonError" }] }, "bad"],
  [{ parents: [parent("False", 1), parent("True", 2)] }, "good"],
  [{ parents: [parent("False", 2), parent("True", 2)] }, "unmet"],
  [{ phase: "Disabled", ...having("Ready False") }, "idle"],
  [{ backupStatus: "Disabled", ...having("Ready False") }, "unmet"],
  [{ phase: "Failed" }, "bad"],
  [{ phase: "Running", lastPhase: "Failed" }, "good"],
  [{ phase: "Cluster in healthy state" }, "good"],
  [{ phase: "Simmering", ...having("Created True") }, undefined],
  [{ statuses: { east: { state: "CREATE_FAILED" } } }, "bad"],
  [{ health: { status: "Degraded" }, operationState: { phase: "Succeeded" } }, "bad"],
  [{ state: "Suspended", serverStatus: "Missing" }, "idle"],
  [{ state: "Running", serverStatus: "Missing" }, "bad"],
  [{ ready: true, error: "" }, "good"],
  [{ ready: true, error: { message: "no quota" } }, "bad"],
  [{ replicas: 2, readyReplicas: 2 }, "good"],
  [{ replicas: 2, readyReplicas: 1 }, "busy"],
  [{ unavailableReplicas: 0, ...having("Available False MinimumReplicasUnavailable") }, undefined],
  [{ unavailableReplicas: 1, ...having("Available False MinimumReplicasUnavailable") }, "unmet"],
  [{ replicas: 2, readyReplicas: 2, ...having("Available False MinimumReplicasUnavailable") }, undefined],
  [{ replicas: 0, readyReplicas: 0, ...having("Available False MinimumReplicasUnavailable") }, "unmet"],
  [{ replicas: 2, readyReplicas: 2, ...having("Available False NoLeader") }, "unmet"],
  [{ url: "http://failed.example.com" }, undefined],
])("%j is %s", ([status, tone]) => expect(statementOf({ status })?.tone).toBe(tone));

test("a field counts if the CustomResourceDefinition prints it as the state", () => {
  const object = { status: { disk: { mode: "Faulted" } } };
  const printing = (name: string) =>
    crd("Widget", { additionalPrinterColumns: [{ name, jsonPath: ".status.disk.mode" }] }).object;
  expect(statementOf(object, printing("Health"))).toMatchObject({ tone: "bad", summary: "reports disk.mode: Faulted" });
  expect(statementOf(object, printing("Label"))).toBeUndefined();
});
