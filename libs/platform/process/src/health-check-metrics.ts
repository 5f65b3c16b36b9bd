// `/metrics/slis`: a component's health checks as Prometheus text, with upstream's name and labels.

export type HealthCheckResult = {
  readonly name: string;
  readonly type: "healthz" | "livez" | "readyz";
  readonly ok: boolean;
};

export function healthCheckMetrics(results: readonly HealthCheckResult[]): string {
  const lines = results.map(
    ({ name, type, ok }) => `kubernetes_healthcheck{name="${name}",type="${type}"} ${Number(ok)}\n`,
  );
  return `# HELP kubernetes_healthcheck 1 if the health check passes.\n# TYPE kubernetes_healthcheck gauge\n${lines.join("")}`;
}
