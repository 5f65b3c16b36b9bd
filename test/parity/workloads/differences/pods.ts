// The intended differences that the pod scenarios show.
import type { Difference } from "../scenario.ts";

const restarted = "running, started, ready, 1 restarts, last terminated Unknown 255";
const isPresent = (image: string) =>
  `Container image "${image}" already present on machine and can be accessed by the pod`;
const execError = (message: string) => ({ code: 1, out: "", err: `error: ${message}\n` });

export const differences: readonly Difference[] = [
  {
    reason: "The Events `Created`, `Started` and `Pulled` are worded as in Kubernetes 1.35 and later.",
    observed: {
      "a running pod's status": {
        Events: [
          "Created: Container created",
          `Pulled: ${isPresent("keelson.local/web:1")}`,
          "Started: Container started",
        ],
      },
      "pull policies decide whether a present image is pulled": {
        present: [isPresent("registry.test/public/policies:policies")],
      },
    },
  },
  {
    reason:
      "A resize beyond the node's allocatable resources is refused, as in Kubernetes 1.36 and later. Upstream 1.34 accepts it, and marks it `Infeasible`.",
    observed: { "a resize beyond the node is infeasible, also when the container restarts": { conditions: [] } },
  },
  {
    reason:
      "A kubelet restart leaves probe results as they were. Upstream 1.34 can mark pods ready or unready for a moment, and run a startup probe again.",
    upstreamVaries: true,
    observed: {
      "kubelet restart: probes keep their results": { restarts: 0, "stayed ready": true },
      "kubelet restart: an unready pod stays unready, and a liveness probe still works": { "ever ready": false },
      "kubelet restart: a static pod's startup probe does not run again": { restarts: 0 },
    },
  },
  {
    reason:
      "A slow reader of `kubectl exec` gets all output. Upstream can close the connection soon after the command ends, and the rest is lost.",
    upstreamVaries: true,
    observed: {
      "a slow reader of exec over WebSockets gets all output": { client: { code: 0, err: "", out: "1\n" } },
      "a slow reader of exec over SPDY gets all output": { client: { code: 0, err: "", out: "1\n" } },
    },
  },
  {
    reason:
      "The file of a `fileKeyRef` has lines of `NAME='value'`, and the quotes are removed, as in later upstream releases; 1.34 keeps them. Errors name the volume instead of a path on the node.",
    observed: {
      "variables from a file that an init container wrote": { output: ["XA=one two", "XB=x=y"] },
      "a variable from a missing key of a file": {
        message: 'environment variable key "B" not found in file "app.env" of volume "v"',
      },
    },
  },
  {
    reason:
      "If the runtime cannot mount an `image` volume, the container's error says so. Upstream shows the runtime's failure to create a directory.",
    observed: {
      "an image volume where the runtime cannot mount one": {
        reason: "CreateContainerConfigError",
        message: 'volume "v" is of type image, which needs containerd 2.1 or CRI-O 1.31',
      },
    },
  },
  {
    reason: "A probe of a port name that the container lacks says so. Upstream reports that the name is not a number.",
    observed: {
      "a probe of an unknown port name": {
        "Event Unhealthy": {
          type: "Warning",
          fieldPath: "spec.containers{main}",
          message: 'Readiness probe errored and resulted in unknown state: port "absent" not found',
        },
      },
    },
  },
  {
    reason:
      "The status of a container whose image is given by digest shows that name. Upstream shows the runtime's image ID.",
    observed: {
      "an image is pulled by digest": {
        status: ["registry.test/public/digest@sha256:<id>", "registry.test/public/digest@sha256:<id>"],
      },
    },
  },
  {
    reason: "Errors of `kubectl exec` have one prefix `Internal error occurred` fewer than upstream's.",
    observed: {
      "exec of a command that does not exist": {
        client: execError(
          'Internal error occurred: error executing command in container: failed to exec in container: failed to start exec "<id>": OCI runtime exec failed: exec failed: unable to start container process: exec: "/absent": stat /absent: no such file or directory: unknown',
        ),
      },
      "exec in containers that do not run": {
        done: execError('unable to upgrade connection: container not found ("done")'),
        main: execError('unable to upgrade connection: container not found ("main")'),
      },
    },
  },
  {
    reason: "A sidecar's restart count and last state survive a restart of its node. Upstream can reset them.",
    upstreamVaries: true,
    observed: {
      "node restart: a running pod with an init container and a sidecar": { containers: [restarted, restarted] },
    },
  },
  {
    reason: "`kubectl logs --tail` counts whole lines. Upstream counts the 16 KiB pieces of a long line, and cuts it.",
    observed: { "a log line longer than the runtime's limit": { tail: [40_000, 4] } },
  },
  {
    reason:
      "A pod's service account token expires after an hour, so clients must reload it. Upstream extends it to a year, and marks the hour with the claim `warnafter`.",
    observed: {
      "the service account's token is mounted": {
        claims: ["system:serviceaccount:sdfcc9eeb8a:app", ["namespace", "node", "pod", "serviceaccount"]],
      },
    },
  },
  {
    reason:
      "A claim's `dataSourceRef` may name another namespace, as with upstream's feature gate `CrossNamespaceVolumeDataSource`; by default upstream drops such a source. A source without `apiGroup` is returned without the field, where upstream has `null`.",
    observed: {
      "a claim's data source is handed to the external provisioner": {
        clone: {
          dataSource: { kind: "PersistentVolumeClaim", name: "snapshot" },
          dataSourceRef: { kind: "PersistentVolumeClaim", name: "snapshot" },
          provisioner: "csi.test",
        },
        foreign: {
          dataSourceRef: {
            apiGroup: "snapshot.storage.k8s.io",
            kind: "VolumeSnapshot",
            name: "monday",
            namespace: "other",
          },
          provisioner: "csi.test",
        },
      },
    },
  },
];
