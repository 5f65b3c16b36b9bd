// Describes a pod, or the pod template of a workload: each container's settings, the volumes, and the rest of its spec.
import { fieldAt, type JsonObject, type JsonValue, listAt, objectAt, textAt } from "@keelson/api";
import { withoutFields } from "@keelson/history";
import { type Cell, type Describer, type Detail, type Fact, facts, flatten, link, table, textOf } from "./detail.ts";

const containerLists = [
  ["containers", "containerStatuses", "Container"],
  ["initContainers", "initContainerStatuses", "Init container"],
  ["ephemeralContainers", "ephemeralContainerStatuses", "Ephemeral container"],
] as const;

export const pod = podDescriber([]);
export const workload = podDescriber(["spec", "template"]);
export const cronJob = podDescriber(["spec", "jobTemplate", "spec", "template"]);

/** `path` leads to the pod or its template. */
function podDescriber(path: readonly string[]): Describer {
  const statuses = containerLists.map(([, list]) => `status.${list}`);
  return {
    covers: path.length === 0 ? ["spec", ...statuses, "status.podIP", "status.hostIP"] : [path.join(".")],
    describe: ({ object, namespace }) => {
      const template = objectAt(object, ...path);
      const spec = objectAt(template, "spec");
      const containers = containerLists.flatMap(([list, statusList, noun]) =>
        listAt(spec, list).flatMap((container) => {
          const name = textAt(container, "name");
          const status = listAt(template, "status", statusList).find((one) => textAt(one, "name") === name);
          return facts(`${noun} ${name}`, [...stateFacts(status), ...containerFacts(objectAt(container))]);
        }),
      );
      const shownAbove = [
        ...containerLists.map(([list]) => list),
        "volumes",
        "nodeName",
        "serviceAccountName",
        "serviceAccount",
      ];
      return [
        ...containers,
        ...facts(path.length === 0 ? "Spec" : "Pod template", [
          ["node", link("nodes", "", textAt(spec, "nodeName"))],
          ["serviceAccount", link("serviceaccounts", namespace, textAt(spec, "serviceAccountName"))],
          ...flatten(path.length === 0 ? {} : objectAt(template, "metadata")),
          ...flatten(
            withoutFields(
              spec,
              shownAbove.map((name) => [name]),
            ),
          ),
        ]),
        ...volumesOf(spec, namespace),
      ];
    },
  };
}

function stateFacts(status: JsonValue | undefined): readonly Fact[] {
  const stateText = (field: string): string =>
    Object.entries(objectAt(status, field))
      .map(([state, detail]) => `${state} (${textOf(withoutFields(objectAt(detail), [["containerID"]]))})`)
      .join("");
  return [
    ["state", stateText("state")],
    ["lastState", stateText("lastState")],
    ["ready", textOf(fieldAt(status, "ready"))],
  ];
}

/** These are in the table of containers, or say nothing. */
const omitted = ["name", "image", "resources", "terminationMessagePath", "terminationMessagePolicy"];

function containerFacts(container: JsonObject): readonly Fact[] {
  const lines = (field: string, line: (item: JsonValue) => string): Fact => [
    field,
    listAt(container, field).map(line).join("\n"),
  ];
  const own: readonly Fact[] = [
    ...["command", "args"].map((field) => lines(field, (word) => textAt(word))),
    lines("ports", portText),
    lines("env", variableText),
    lines("volumeMounts", mountText),
    ...["startupProbe", "readinessProbe", "livenessProbe"].map((field): Fact => [
      field,
      textOf(fieldAt(container, field)),
    ]),
  ];
  const rest = withoutFields(
    container,
    [...omitted, ...own.map(([field]) => field)].map((field) => [field]),
  );
  return [...own, ...flatten(rest)];
}

function portText(port: JsonValue): string {
  const [name, host] = [textAt(port, "name"), textAt(port, "hostPort")];
  return `${textAt(port, "containerPort")}/${textAt(port, "protocol")}${name && ` (${name})`}${host && `, host port ${host}`}`;
}

function variableText(variable: JsonValue): string {
  const source = textOf(fieldAt(variable, "valueFrom"));
  return `${textAt(variable, "name")}${source === "" ? `=${textAt(variable, "value")}` : ` from ${source}`}`;
}

function mountText(mount: JsonValue): string {
  const source = [textAt(mount, "name"), textAt(mount, "subPath") || textAt(mount, "subPathExpr")]
    .filter(Boolean)
    .join("/");
  return `${textAt(mount, "mountPath")} from ${source}${fieldAt(mount, "readOnly") === true ? " (read-only)" : ""}`;
}

/** By volume type: the resource that it refers to, and the field with the name. */
const volumeSources: ReadonlyMap<string, readonly [string, string]> = new Map([
  ["configMap", ["configmaps", "name"]],
  ["secret", ["secrets", "secretName"]],
  ["persistentVolumeClaim", ["persistentvolumeclaims", "claimName"]],
]);

function volumesOf(spec: JsonObject, namespace: string): readonly Detail[] {
  const rows = listAt(spec, "volumes").map((volume): readonly Cell[] => {
    const [type = "", source] = Object.entries(objectAt(volume)).find(([field]) => field !== "name") ?? [];
    const [resource, field = ""] = volumeSources.get(type) ?? [];
    const projected = listAt(source, "sources").flatMap((one) => Object.keys(objectAt(one)));
    const text = textOf(type === "projected" ? projected : source);
    return [
      textAt(volume, "name"),
      type,
      resource === undefined ? text : link(resource, namespace, textAt(source, field)),
    ];
  });
  return table("Volumes", ["Name", "Type", "Source"], rows);
}

export const autoscaler: Describer = {
  covers: ["spec.metrics", "status.currentMetrics"],
  describe: ({ object }) => {
    const sourceOf = (metric: JsonValue): JsonObject =>
      objectAt(Object.entries(objectAt(metric)).find(([field]) => field !== "type")?.[1]);
    const nameOf = (metric: JsonValue): string => {
      const source = sourceOf(metric);
      const subject = textAt(source, "container") || textAt(source, "describedObject", "name");
      return `${textAt(source, "name") || textAt(source, "metric", "name")}${subject && ` of ${subject}`}`;
    };
    const amount = (value: JsonValue | undefined): string => {
      const percent = textAt(value, "averageUtilization");
      return percent === "" ? textAt(value, "averageValue") || textAt(value, "value") : `${percent}%`;
    };
    const rows = listAt(object, "spec", "metrics").map((metric) => {
      const current = listAt(object, "status", "currentMetrics").find((one) => nameOf(one) === nameOf(metric));
      const now = current === undefined ? "" : amount(sourceOf(current)["current"]);
      return [nameOf(metric), textAt(metric, "type"), now || "unknown", amount(sourceOf(metric)["target"])];
    });
    return table("Metrics", ["Metric", "Type", "Current", "Target"], rows);
  },
};
