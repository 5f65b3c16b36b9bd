// Finds a person's or a pod's cluster as kubectl does, for the commands and `keelson/feed`.
export { kubeconfigOptions } from "./kubeconfig-options.ts";
export { isKubectlConfigured, kubectlFiles, movedError, withSameCluster } from "./kubectl-cluster.ts";
export { hasServiceAccount, loadPodConfig } from "./pod-config.ts";
