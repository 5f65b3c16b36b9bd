// The list of problems as metrics, and the Prometheus rules that alert on them.
import { alertName } from "./notifications.ts";

/** The gauges of each API server. */
export const problemMetrics = {
  problem: { name: "keelson_problem", help: "1 for each of the cluster's problems, as keelson status lists them." },
  known: { name: "keelson_problems_known", help: "Whether the list of the cluster's problems is complete." },
} as const;

const { problem, known } = problemMetrics;

/** A rule file. All API servers have the same series, which the rules fold into one alert. */
export const prometheusRules = {
  groups: [
    {
      name: "keelson",
      rules: [
        {
          alert: alertName,
          expr: `max by (cluster, check, object, severity) (${problem.name}) == 1`,
          annotations: {
            summary: "The cluster has the problem {{ $labels.check }}{{ with $labels.object }} on {{ . }}{{ end }}",
            description: "keelson status says what is wrong, and what to do.",
          },
        },
        {
          alert: "KeelsonProblemsUnknown",
          expr: `max by (cluster) (${known.name}) == 0`,
          for: "1m",
          labels: { severity: "warning" },
          annotations: {
            summary: "No API server knows all of the cluster's problems",
            description: "keelson status on a control plane says what is not known.",
          },
        },
        {
          alert: "KeelsonMetricsAbsent",
          expr: `absent(${known.name})`,
          for: "1m",
          labels: { severity: "critical" },
          annotations: {
            summary: "No API server of the cluster can be scraped",
            description: "The control planes are down, or Prometheus cannot reach them.",
          },
        },
      ],
    },
  ],
} as const;
