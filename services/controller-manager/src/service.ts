// The controller manager service: keeps its informers running at all times, and reconciles while it is the leader.
import { bootstrapTokens, resources, type ControllerSpec } from "@keelson/api";
import { productVersion } from "@keelson/base";
import {
  type ControlLoopWorld,
  createDecisionLog,
  createLeaderService,
  declareInformers,
  type Informers,
  type LeaderService,
  type LeaderTools,
  type LeaderWorld,
  reportInformerRevisions,
  runController,
} from "@keelson/control";
import type { HmacSha256 } from "@keelson/controllers";
import type { CertificateAuthority, Scope } from "@keelson/ports";
import { AccessReviews } from "./access-reviews.ts";
import type { ControllerManagerConfig } from "./config.ts";
import { createControllers, createAllResourceControllers, type ControllerSettings } from "./controllers.ts";
import { CustomResources } from "./custom-resources.ts";
import { createLoopObserver, reportObjects } from "./metrics.ts";
import { migratorName, runMigrations } from "./storage-version-migrator.ts";
import { withWorkers } from "./worker-flags.ts";

export type ControllerManagerWorld = LeaderWorld & {
  /** PEM bundle with which pods verify the API servers. */
  readonly rootCa: string | (() => string);
  /** The CA of each configured signer, by signer name. */
  readonly authorities?: ReadonlyMap<string, CertificateAuthority>;
  /** If undefined, the bootstrap signer does not run. */
  readonly hmacSha256?: HmacSha256;
  /** Names VolumeAttachments. */
  readonly sha256?: ControllerSettings["sha256"];
};
export type ControllerManagerService = LeaderService;

/** A controller manager that campaigns for leadership and acts while it has it. */
export function createControllerManagerService(
  world: ControllerManagerWorld,
  config: ControllerManagerConfig,
): ControllerManagerService {
  const userAgent = `keelson-controller-manager/${productVersion}`;
  return createLeaderService(world, config, userAgent, (tools) => prepareControllers(world, config, tools));
}

/** Declares the informers, and returns the leader's work. */
export function prepareControllers(
  world: Omit<ControllerManagerWorld, keyof LeaderWorld> & Pick<LeaderWorld, "clock" | "scope" | "telemetry">,
  config: ControllerManagerConfig,
  { prng, ...tools }: LeaderTools,
): (term: Scope) => void {
  const { clock, telemetry } = world;
  const specs = createControllers(config.controllers, {
    nodes: config.nodes,
    podEvictionTimeoutMs: config.podEvictionTimeoutMs,
    evictsFromLostNodes: config.evictsFromLostNodes,
    defaultFailover: config.defaultFailover,
    rootCa: world.rootCa,
    signing: { authorities: world.authorities ?? new Map(), validMs: config.signing.validMs },
    mayAsk: new AccessReviews({ ...tools, clock, logger: telemetry.logger, scope: world.scope }).mayAsk,
    autoscaling: config.autoscaling,
    loadBalancer: config.loadBalancer,
    disabledAddOns: config.disabledAddOns,
    nodeIpam: config.nodeIpam,
    hmacSha256: world.hmacSha256,
    sha256: world.sha256,
  });
  const controllers = withWorkers(specs, config.workers);
  declare(tools.informers, controllers);
  world.scope.onStop(reportInformerRevisions(telemetry.metrics, tools.informers, "kube-controller-manager"));
  const migrations = config.controllers.includes(migratorName)
    ? tools.informers.of(resources.storageversionmigrations)
    : undefined;
  const everything = new CustomResources(tools.informers, world.scope, (custom) =>
    withWorkers(createAllResourceControllers(config.controllers, custom), config.workers),
  );
  const loops: ControlLoopWorld = {
    ...tools,
    clock,
    telemetry,
    prng: prng.fork("controllers"),
    decisions: createDecisionLog(),
    observer: createLoopObserver(telemetry.metrics),
  };
  return (term) => {
    term.onStop(reportObjects(telemetry.metrics, tools.informers, config.controllers));
    for (const spec of controllers) runController(loops, term, spec);
    term.run("everything", (scope) => everything.run(loops, scope));
    if (migrations !== undefined) term.run(migratorName, (scope) => runMigrations({ ...loops, migrations }, scope));
    telemetry.logger.log("info", "controllers run", {
      controllers: config.controllers.join(","),
      source: tools.informers.source(),
    });
  };
}

function declare(informers: Informers, controllers: readonly ControllerSpec[]): void {
  // Secrets are not on the event log. No controller needs their data, except that of bootstrap tokens.
  informers.of(resources.secrets, {
    source: "watch",
    transform: (secret) => {
      if (secret.type === bootstrapTokens.secretType) return secret;
      const { data: _data, stringData: _text, ...rest } = secret;
      return rest;
    },
  });
  for (const spec of controllers) declareInformers(informers, spec);
}
