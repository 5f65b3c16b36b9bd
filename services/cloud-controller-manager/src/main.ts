// Entry point of keelson-cloud-controller-manager.
import { existsSync } from "node:fs";
import { createNodePrograms } from "@keelson/adapters/node";
import { writeWhole } from "@keelson/adapters/whole-file";
import { runLeader } from "@keelson/control/run-leader";
import { cloudControllerManagerHelp, parseCloudControllerManagerConfig } from "./config.ts";
import { localProvider } from "./local/provider.ts";
import { createCloudControllerManagerService } from "./service.ts";

await runLeader({
  name: "keelson-cloud-controller-manager",
  help: cloudControllerManagerHelp,
  parse: parseCloudControllerManagerConfig,
  create: (world, config) => {
    const files = { read: (path: string) => (existsSync(path) ? world.readFile(path) : undefined), write: writeWhole };
    const provider = localProvider({ files, programs: createNodePrograms() }, config.cloudConfigFile);
    return createCloudControllerManagerService({ ...world, provider }, config);
  },
});
