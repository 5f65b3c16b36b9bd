// Entry point of the kube-apiserver in the folder of `keelson envtest`.
import { runMain } from "@keelson/adapters/node";
import { kubernetesGitVersion } from "@keelson/base";
import { apiserverHelp } from "@keelson/service-apiserver";
import { createNodeApiserver } from "@keelson/service-apiserver/node";
import { choiceVariable } from "./choice.ts";
import { parseEnvtestConfig } from "./config.ts";

await runMain({
  name: "keelson-apiserver",
  help: `${apiserverHelp}\n\n${choiceVariable}=all also runs the controllers, the scheduler and a simulated node.`,
  versions: [`Kubernetes ${kubernetesGitVersion}`],
  parse: parseEnvtestConfig,
  create: async (world, { apiserver, components }) => {
    if (components === undefined) return createNodeApiserver(world, apiserver);
    // Most suites do without, and start faster if these modules are not loaded.
    const { createControlPlane } = await import("./control-plane.ts");
    return createControlPlane(world, apiserver, components);
  },
});
