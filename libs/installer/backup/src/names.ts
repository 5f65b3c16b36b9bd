// Names of backups in a directory or bucket, and their order. The order uses no clock: a backup's sequence number is one
// more than the highest that the location held for its cluster, and a restore raises the generation.
import { createHash } from "node:crypto";

export type BackupName = {
  /** `clusterTag` of its cluster. */
  readonly cluster: string;
  readonly generation: number;
  readonly sequence: number;
  /** `20260131T120000Z`, for people. */
  readonly time: string;
  readonly machine: string;
  readonly kind: "scheduled" | "manual";
  readonly isEncrypted: boolean;
};

const pattern = /^keelson-([0-9a-f]{12})-g(\d{1,15})-(\d{6,15})-(\d{8}T\d{6}Z)-([\w.-]+)-(scheduled|manual)\.(db|enc)$/;

/** Tells clusters apart without disclosing their identifiers. */
export function clusterTag(clusterId: string): string {
  return createHash("sha256").update(clusterId).digest("hex").slice(0, 12);
}

/** A machine's name as it stands in a file name. Long names are shortened and stay distinct. */
export function machineTag(name: string): string {
  return /^[\w.-]{1,100}$/.test(name) ? name : `${name.replace(/[^\w.-]/g, "_").slice(0, 80)}-${clusterTag(name)}`;
}

export function timeTag(date: Date): string {
  return date.toISOString().replace(/[-:]|\.\d+/g, "");
}

export function formatName({ cluster, generation, sequence, time, machine, kind, isEncrypted }: BackupName): string {
  const number = String(sequence).padStart(6, "0");
  return `keelson-${cluster}-g${generation}-${number}-${time}-${machine}-${kind}.${isEncrypted ? "enc" : "db"}`;
}

/** Undefined for any other file. */
export function parseName(file: string): BackupName | undefined {
  const match = pattern.exec(file);
  if (match === null) return undefined;
  const [, cluster = "", generation, sequence, time = "", machine = "", kind, ending] = match;
  return {
    cluster,
    generation: Number(generation),
    sequence: Number(sequence),
    time,
    machine,
    kind: kind === "scheduled" ? "scheduled" : "manual",
    isEncrypted: ending === "enc",
  };
}

/** Oldest first, within one cluster. Equal sequence numbers come from backups that ran at the same time. */
export function compareAge(a: BackupName, b: BackupName): number {
  return a.generation - b.generation || a.sequence - b.sequence;
}
