// Runs the Gateway controller while Gateway API's CRDs are installed. Without them, its code is not loaded, and all
// that it costs is an idle watch on each CRD's name.
import { type CustomResourceDefinition, resources } from "@keelson/api";
import { createInformers } from "@keelson/control";
import type { Scope } from "@keelson/ports";
import type { GatewayController, GatewayOptions, GatewayWorld } from "./gateway/controller.ts";

/** The other kinds are optional, and are found by their own informers. */
const required = ["gateways", "httproutes", "referencegrants"].map((name) => `${name}.gateway.networking.k8s.io`);

export type GatewayLoader = Pick<GatewayController, "withdraw" | "close"> & {
  /** Undefined while no Gateways are served. */
  readonly sharedPorts: () => GatewayController["sharedPorts"] | undefined;
};

export function loadGatewaysWhenInstalled(world: GatewayWorld, options: GatewayOptions, scope: Scope): GatewayLoader {
  const { client, clock, prng, logger } = world;
  const own = scope.child("gateway CRDs");
  const informers = createInformers({ client, clock, prng, logger });
  const definitions = required.map((name) =>
    informers.of<CustomResourceDefinition>(resources.customresourcedefinitions, {
      fieldSelector: `metadata.name=${name}`,
      transform: withoutSchemas,
    }),
  );
  const isInstalled = (): boolean => definitions.every((informer) => informer.list().some(isEstablished));
  let controller: GatewayController | undefined;
  let resume: () => void = () => undefined;
  for (const informer of definitions) informer.onChange(() => resume());
  own.onStop(() => resume());
  informers.start(own);
  own.run("load", async () => {
    while (!own.stopped) {
      if (isInstalled() === (controller !== undefined)) await new Promise<void>((resolve) => (resume = resolve));
      else if (controller === undefined) {
        const module = await import("./gateway/controller.ts");
        controller = new module.GatewayController(world, options, scope);
        logger.log("info", "serving Gateway API");
      } else {
        await controller.withdraw();
        await controller.close();
        controller = undefined;
        logger.log("info", "stopped serving Gateway API: its CRDs were deleted");
      }
    }
  });
  return {
    withdraw: async () => {
      await own.stop();
      await controller?.withdraw();
    },
    sharedPorts: () => controller?.sharedPorts,
    close: async () => controller?.close(),
  };
}

function withoutSchemas({ metadata, spec, status }: CustomResourceDefinition): CustomResourceDefinition {
  const { name, uid, resourceVersion } = metadata;
  return { metadata: { name, uid, resourceVersion }, spec: { ...spec, versions: [] }, status };
}

function isEstablished({ status }: CustomResourceDefinition): boolean {
  return status?.conditions?.some(({ type, status: value }) => type === "Established" && value === "True") === true;
}
