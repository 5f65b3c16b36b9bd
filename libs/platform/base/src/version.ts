// The version of the product, for code that cannot read package.json. `npm run check` fails when the two differ.
export const productVersion = "0.9.0";

/** The Kubernetes version that the components report. */
export const kubernetesGitVersion = "v1.37.3";
