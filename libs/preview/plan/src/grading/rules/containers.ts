// Grades changes of containers. No program runs in a simulation, so the plan makes one assumption, and says so: a new version of
// an image works as the old one did. What a program makes of other settings is not known.
import {
  compareQuantity,
  fieldAt,
  type JsonObject,
  type JsonValue,
  listAt,
  numberAt,
  quantityOf,
  stringAt,
  textAt,
} from "@keelson/api";
import { containersOf } from "@keelson/findings";
import { valueAt } from "@keelson/history";
import { imageNameProblem } from "@keelson/pods";
import { delaySecondsMax, unreadyDelaySecondsMax } from "../../limits.ts";
import { assumptions } from "../assumptions.ts";
import { templateOf } from "../moment.ts";
import type { Difference, FieldEdit, Rule } from "../rule.ts";
import { isNodeAgent, isRolledOut, workloadKinds as kinds } from "./workloads.ts";

function inContainer(fields: string): RegExp {
  return new RegExp(String.raw`^pod\.spec\.(?:containers|initContainers)\[\]\.(?:${fields})`);
}

/** Splits an image into its repository and its tag. Docker Hub's default prefixes are left out. */
export function splitImage(image: string): { readonly repository: string; readonly tag: string } {
  const [name = ""] = image.split("@");
  const [, repository = name, tag = ""] = /^(.*):([^:/]+)$/.exec(name) ?? [];
  return { repository: repository.replace(/^(?:docker\.io\/)?(?:library\/)?/, ""), tag };
}

/** Returns why a new image is more than a new version of the same program, on which nothing else depends. */
export function imageRisk({
  resourceType,
  after,
  from,
  to,
}: Pick<FieldEdit, "resourceType" | "after" | "from" | "to">): string | undefined {
  const [old, now] = [splitImage(textAt(from)), splitImage(textAt(to))];
  const pod = templateOf(resourceType, after);
  if (imageNameProblem(textAt(to)) !== undefined) return "gets an image whose name is not valid";
  if (old.repository !== now.repository)
    return "takes its image from another repository, which its nodes may not be able to pull";
  if (isNodeAgent(pod)) return "has control of its nodes, and gets another image";
  const hasData =
    listAt(after, "spec", "volumeClaimTemplates").length > 0 ||
    pod.spec?.volumes?.some((volume) => volume.persistentVolumeClaim) === true;
  if (!hasData) return undefined;
  if (!/\d/.test(seriesOf(now.tag)))
    return "runs another image on the data of its volumes, and the tag names no version";
  return seriesOf(old.tag) === seriesOf(now.tag)
    ? undefined
    : "runs another major version or variant on the data of its volumes";
}

/** Returns a tag without its minor versions and build numbers: `0.8.1-pg15-r3` is of the series `0-pg15`. */
function seriesOf(tag: string): string {
  return tag
    .replaceAll(/-(?:(?:r|ls)\d+|g?[\da-f]{7,40})(?=-|$)/g, "")
    .replaceAll(/(?<=\d)(?:\.\d+)+/g, "")
    .replace(/^v/, "");
}

/** Charts repeat the version of an image in arguments and variables, and name the images of helpers there. */
function onlyFollowsImage({ resourceType, before, after, from, to }: Difference<"field">): boolean {
  const [old = [], now = []] = [before, after].map((workload) =>
    containersOf(templateOf(resourceType, workload) as JsonObject).map((one) => splitImage(stringAt(one, "image")).tag),
  );
  const [earlier = "", later = ""] = [from, to].map((value) => JSON.stringify(value ?? null));
  const withoutTags = (setting: string): string =>
    setting.replace(/(?<=\w\/[\w.-]+:)v?\d+\.\d+[\w.-]*(?:@sha256:\w+)?/g, "");
  if (withoutTags(earlier) === withoutTags(later)) return true;
  return old.some((tag, at) => tag.includes(".") && earlier.replaceAll(tag, () => now[at] ?? tag) === later);
}

function isLower(to: JsonValue | undefined, from: JsonValue | undefined): boolean {
  return compareQuantity(quantityOf(textAt(to) || "0"), quantityOf(textAt(from) || "0")) < 0;
}

/** Returns the probe that a field belongs to, before and after. */
function probesOf({ before, after, path }: Difference<"field">): readonly (JsonValue | undefined)[] {
  const probePath = path.slice(0, path.findIndex((step) => typeof step === "string" && step.endsWith("Probe")) + 1);
  return [before, after].map((workload) => valueAt(workload as JsonObject, probePath));
}

/** A probe that waits long enough is as good as none. */
function staysAlert(edit: Difference<"field">): boolean {
  const [, probe] = probesOf(edit);
  const seconds = (field: string): number => numberAt(probe, field) ?? 0;
  const failingSeconds = seconds("failureThreshold") * Math.max(seconds("periodSeconds"), seconds("timeoutSeconds"));
  const failingSecondsMax = edit.pattern.includes("readinessProbe") ? unreadyDelaySecondsMax : delaySecondsMax;
  return failingSeconds <= failingSecondsMax && seconds("initialDelaySeconds") <= delaySecondsMax;
}

/** This matches the fields with which a container tells its program what to do. */
export const settingFields = inContainer(String.raw`(?:args|command|env|envFrom)\b`);

/** The rules about the containers of a pod template. */
export const containerRules: readonly Rule[] = [
  {
    name: "new-image",
    grade: "harmless",
    assumption: assumptions.newVersion,
    type: "field",
    kinds,
    pattern: inContainer("image$"),
    claim: (one) => imageRisk(one) === undefined && "runs another version of its image, which is assumed to work",
  },
  {
    name: "image-may-not-work",
    grade: "unknown",
    type: "field",
    kinds,
    pattern: inContainer("image$"),
    claim: (one) => imageRisk(one) ?? false,
  },
  {
    name: "pull-policy-changed",
    grade: "harmless",
    assumption: assumptions.fixedTags,
    type: "field",
    kinds,
    pattern: inContainer("imagePullPolicy$"),
    claim: ({ to }) => to === "IfNotPresent" && "pulls its image only where it is missing",
  },
  {
    name: "version-in-setting",
    grade: "harmless",
    assumption: assumptions.newVersion,
    type: "field",
    kinds,
    pattern: settingFields,
    claim: (one) => onlyFollowsImage(one) && "names another version of an image in a setting",
  },
  {
    name: "settings-changed",
    grade: "unknown",
    type: "field",
    kinds,
    pattern: settingFields,
    claim: () => "starts its program with other settings, and no program runs in a simulation",
  },
  {
    name: "request-raised",
    grade: "harmless",
    isProof: true,
    type: "field",
    kinds,
    pattern: inContainer(String.raw`resources\.requests\.`),
    claim: (one, context) =>
      !isLower(one.to, one.from) && isRolledOut(one, context) && "requests more, and all pods find room",
  },
  {
    name: "limit-raised",
    grade: "harmless",
    assumption: assumptions.roomOnNodes,
    type: "field",
    kinds,
    pattern: inContainer(String.raw`resources\.limits\.`),
    claim: ({ from, to }) => from !== undefined && to !== undefined && !isLower(to, from) && "has a higher limit",
  },
  {
    name: "resources-may-not-suffice",
    grade: "unknown",
    type: "field",
    kinds,
    pattern: inContainer(String.raw`resources\.`),
    claim: ({ pattern, from, to }) => {
      if (!pattern.includes(".limits.")) return isLower(to, from) && "reserves less, and how much it uses is not known";
      if (to === undefined) return "loses a limit, and how much it would take from its neighbours is not known";
      return `is ${pattern.endsWith("cpu") ? "throttled" : "killed"} above its new limit, and how much it uses is not known`;
    },
  },
  {
    name: "probe-removed",
    grade: "degraded",
    type: "field",
    kinds,
    pattern: inContainer("readinessProbe"),
    claim: (one) =>
      probesOf(one)[1] === undefined && "loses its readiness probe, so pods get requests before they can answer",
  },
  {
    name: "probe-more-patient",
    grade: "harmless",
    assumption: assumptions.slowerProbe,
    type: "field",
    kinds,
    pattern: inContainer(String.raw`\w+Probe\.(?:timeoutSeconds|failureThreshold|initialDelaySeconds|periodSeconds)$`),
    claim: (one) =>
      !probesOf(one).includes(undefined) &&
      Number(one.to) > Number(one.from ?? 0) &&
      staysAlert(one) &&
      "has a more patient probe",
  },
  {
    name: "probe-may-fail",
    grade: "unknown",
    type: "field",
    kinds,
    pattern: inContainer(String.raw`\w+Probe`),
    claim: () => "is probed differently, and no program runs in a simulation",
  },
  {
    name: "port-declared",
    grade: "harmless",
    isProof: true,
    type: "field",
    kinds,
    pattern: inContainer(String.raw`ports\[\]$`),
    claim: ({ from, to }) => from === undefined && fieldAt(to, "hostPort") === undefined && "declares another port",
  },
  {
    name: "default-spelled-out",
    grade: "harmless",
    isProof: true,
    type: "field",
    kinds,
    pattern: inContainer(String.raw`securityContext\.(?:privileged|readOnlyRootFilesystem)$`),
    claim: ({ from, to }) => from !== true && to !== true && "is written differently, with the same meaning",
  },
  {
    name: "made-privileged",
    grade: "degraded",
    type: "field",
    kinds,
    pattern: inContainer(String.raw`securityContext\.privileged$`),
    claim: ({ to }) => to === true && "becomes privileged",
  },
];
