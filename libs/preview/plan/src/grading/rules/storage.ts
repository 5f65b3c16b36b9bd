// Grades what happens to claims, volumes and their data.
import { classOfClaim, type JsonValue, quantityOf, quantityValue, stringAt, textAt } from "@keelson/api";
import { claimGrowthMax } from "../../limits.ts";
import { volumeText } from "../../wording.ts";
import { assumptions } from "../assumptions.ts";
import type { Rule } from "../rule.ts";
import { userOf } from "../users.ts";

/** The rules about storage. */
export const storageRules: readonly Rule[] = [
  {
    name: "volume-destroyed",
    grade: "data-lost",
    type: "volume",
    claim: ({ loss }) => ["destroyed", "destroyed-when-unused", "unknown"].includes(loss.fate) && volumeText(loss),
  },
  {
    name: "volume-unreachable",
    grade: "outage",
    type: "volume",
    claim: ({ loss }) => loss.fate === "unreachable" && volumeText(loss),
  },
  {
    name: "volume-retained",
    grade: "harmless",
    isProof: true,
    type: "volume",
    claim: ({ loss }) => loss.fate === "retained" && volumeText(loss),
  },
  {
    name: "unused-claim-deleted",
    grade: "harmless",
    isProof: true,
    type: "deleted",
    kinds: ["PersistentVolumeClaim"],
    claim: ({ ref, object }, { before, after }) => {
      const name = stringAt(object, "spec", "volumeName");
      const keepsData = () =>
        stringAt(before.get("persistentvolumes", "", name), "spec", "persistentVolumeReclaimPolicy") === "Retain";
      return (name === "" || keepsData()) && userOf(after, ref) === undefined && "is deleted, and no data goes with it";
    },
  },
  {
    name: "storage-created",
    grade: "harmless",
    isProof: true,
    type: "created",
    kinds: ["PersistentVolumeClaim", "PersistentVolume"],
    claim: ({ ref, object }, { after }) => {
      const className = classOfClaim(object as never) ?? "";
      const waitsForPod = () =>
        stringAt(after.get("storageclasses.storage.k8s.io", "", className), "volumeBindingMode") ===
        "WaitForFirstConsumer";
      return (
        (ref.kind === "PersistentVolume" || stringAt(object, "status", "phase") === "Bound" || waitsForPod()) &&
        "is created"
      );
    },
  },
  {
    name: "claim-grown",
    grade: "harmless",
    assumption: assumptions.expandableVolume,
    type: "field",
    kinds: ["PersistentVolumeClaim"],
    pattern: /^spec\.resources\.requests\.storage$/,
    claim: ({ from, to }) => {
      const bytes = (size: JsonValue | undefined): number => Number(quantityValue(quantityOf(textAt(size))));
      return bytes(to) >= bytes(from) && bytes(to) <= bytes(from) * claimGrowthMax && "asks for more space";
    },
  },
  {
    name: "data-unprotected",
    grade: "degraded",
    type: "field",
    kinds: ["PersistentVolume", "StatefulSet"],
    pattern: /^spec\.(?:persistentVolumeReclaimPolicy|persistentVolumeClaimRetentionPolicy\.\w+)$/,
    claim: ({ to }) => to === "Delete" && "no longer keeps its data after a deletion",
  },
  {
    name: "data-protected",
    grade: "harmless",
    isProof: true,
    type: "field",
    kinds: ["PersistentVolume", "StatefulSet"],
    pattern: /^spec\.(?:persistentVolumeReclaimPolicy|persistentVolumeClaimRetentionPolicy\.\w+)$/,
    claim: ({ to }) => to === "Retain" && "keeps its data after a deletion",
  },
];
