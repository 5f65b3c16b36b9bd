// kwok's stages for nodes and pods, since its binary has none built in. They are the minimum for a Deployment: a node
// is Ready at once, a pod runs as soon as it is scheduled, and a deleted pod disappears.

const stages: Readonly<Record<string, string>> = {
  "node-ready": `
  resourceRef: { apiGroup: v1, kind: Node }
  selector:
    matchExpressions:
      - { key: '.status.conditions.[] | select(.type == "Ready") | .status', operator: NotIn, values: ["True"] }
  next:
    statusTemplate: |
      conditions:
      {{ range NodeConditions }}
        - type: {{ .type }}
          status: {{ .status | Quote }}
          reason: {{ .reason }}
          message: {{ .message | Quote }}
          lastHeartbeatTime: {{ Now | Quote }}
          lastTransitionTime: {{ Now | Quote }}
      {{ end }}`,
  "pod-running": `
  resourceRef: { apiGroup: v1, kind: Pod }
  selector:
    matchExpressions:
      - { key: .metadata.deletionTimestamp, operator: DoesNotExist }
      - { key: .status.phase, operator: In, values: [Pending] }
  next:
    statusTemplate: |
      phase: Running
      startTime: {{ Now | Quote }}
      {{ with PodIPsWith .spec.nodeName false .metadata.uid .metadata.name .metadata.namespace }}
      podIP: {{ index . 0 | Quote }}
      {{ end }}
      conditions:
        - { type: Initialized, status: "True", lastTransitionTime: {{ Now | Quote }} }
        - { type: ContainersReady, status: "True", lastTransitionTime: {{ Now | Quote }} }
        - { type: Ready, status: "True", lastTransitionTime: {{ Now | Quote }} }
      containerStatuses:
      {{ range .spec.containers }}
        - name: {{ .name }}
          image: {{ .image | Quote }}
          ready: true
          restartCount: 0
          state: { running: { startedAt: {{ Now | Quote }} } }
      {{ end }}`,
  "pod-gone": `
  resourceRef: { apiGroup: v1, kind: Pod }
  selector:
    matchExpressions:
      - { key: .metadata.deletionTimestamp, operator: Exists }
  next:
    delete: true`,
};

/**
 * A configuration file for `kwok --config`. By default kwok has four changes of pods and four renewals of Leases under way, which then is
 * what is measured, and with which it loses thousands of nodes wherever an answer takes a tenth of a second.
 */
export function kwokConfiguration(nodes: number): string {
  const options = {
    nodeLeaseDurationSeconds: 40,
    nodeLeaseParallelism: 16 * Math.ceil(nodes / 1_000),
    nodePlayStageParallelism: 64,
    podPlayStageParallelism: 64,
  };
  const settings = `apiVersion: config.kwok.x-k8s.io/v1alpha1\nkind: KwokConfiguration\noptions: ${JSON.stringify(options)}\n`;
  const played = Object.entries(stages).map(
    ([name, spec]) => `apiVersion: kwok.x-k8s.io/v1alpha1\nkind: Stage\nmetadata: { name: ${name} }\nspec:${spec}\n`,
  );
  return [settings, ...played].join("---\n");
}
