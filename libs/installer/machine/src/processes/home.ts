// The input of a machine's process profile, and the options that its processes share.
import type { EventLogAccess, Instance, MetricsDatabase, NatsUserClass, ProcessHome } from "@keelson/components";
import type { MachineFiles } from "../files.ts";
import { machinePorts, ownAddress } from "../listeners.ts";
import { caFiles, natsSeedFile } from "../pki/shared-keys.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";

export type MachineInput = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  /** Path of `nats-server`. Undefined where it is not installed: components then watch the API. */
  readonly natsServer: string | undefined;
  /** The one that is installed, if any. */
  readonly metricsDatabase?: MetricsDatabase | undefined;
  /** Images that are imported into the machine's own runtime. */
  readonly images: readonly { readonly reference: string; readonly archive: string }[];
};

export function homeOf({ files }: MachineInput): ProcessHome {
  return { layout: files.layout, otlpEndpoint: process.env["OTEL_EXPORTER_OTLP_ENDPOINT"] };
}

/** Health and metrics are served to this machine only. */
export function instanceOf(input: MachineInput, name: string, healthPort: number): Instance {
  return { home: homeOf(input), name, health: { host: ownAddress(input.settings.address), port: healthPort } };
}

/** Components connect to the NATS server of their own machine, which routes to the others. */
export function eventLogAccess(input: MachineInput, user: NatsUserClass): EventLogAccess | undefined {
  const { files, settings, natsServer } = input;
  if (natsServer === undefined) return undefined;
  return {
    servers: [`nats://${ownAddress(settings.address)}:${machinePorts.natsClient}`],
    caFile: caFiles(files, "nats").certificateFile,
    seedFile: files.pki(natsSeedFile(user)),
  };
}
