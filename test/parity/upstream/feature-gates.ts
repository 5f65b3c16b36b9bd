// Features that are off in the upstream release that the tests run, but on in the release whose API Keelson serves.

const enabled = [
  "ClusterTrustBundle",
  "ClusterTrustBundleProjection",
  "ContainerRestartRules",
  "DeploymentReplicaSetTerminatingReplicas",
  "EnvFiles",
  "HostnameOverride",
  "ImageVolume",
  "PodCertificateRequest",
];

/** For the API server, the controller manager, the scheduler and the kubelet. */
export const featureGatesFlag = `--feature-gates=${enabled.map((name) => `${name}=true`).join(",")}`;
