// What the processes of a machine have in common.
import type { NatsUserClass, ProcessHome } from "@keelson/components";
import type { MachineFiles } from "../files.ts";
import { natsSeedFile } from "../pki/authorities.ts";
import { machinePorts, ownAddress } from "../ports.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";

export type MachineInput = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  /** `nats-server`; undefined where it is not installed: then parts follow changes through the API. */
  readonly natsServer: string | undefined;
  /** Images that the machine's own runtime has from the start. */
  readonly images: readonly { readonly reference: string; readonly archive: string }[];
};

export function homeOf({ files }: MachineInput): ProcessHome {
  return { layout: files.layout, otlpEndpoint: process.env["OTEL_EXPORTER_OTLP_ENDPOINT"] };
}

/** The event log, by the server on this machine: the servers carry what each is told to all others. */
export function eventLogFlags(input: MachineInput, user: NatsUserClass): Readonly<Record<string, string>> {
  const { files, settings, natsServer } = input;
  if (natsServer === undefined) return {};
  return {
    "event-log-servers": `nats://${ownAddress(settings.address)}:${machinePorts.natsClient}`,
    "event-log-ca-file": files.pki("nats/ca.crt"),
    "event-log-nkey-seed-file": files.pki(natsSeedFile(user)),
  };
}
