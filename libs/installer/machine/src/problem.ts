// Something that has gone wrong on a machine since it was installed, with its remedy: the contract of `problems` in
// `keelson status --json`. The texts hold no counters, so that a lasting problem is published once.

export const checkNames = [
  "Firewall",
  "DiskSpace",
  "DataDirectory",
  "StoreAlarm",
  "Clock",
  "CrashLoop",
  "Service",
  "HostSetup",
  "FlagFiles",
  "Encryption",
  "Quorum",
  "Rollout",
  "NodeUnreachable",
  "NodeProbes",
  "StandbyLag",
  "Address",
  "ApiServers",
  "Standby",
  "Backup",
  "Certificate",
  "StoreRepair",
  "DiskFailing",
  "NotifySettings",
] as const;

export type Problem = {
  /** One of `checkNames`, or a check of a later release. */
  readonly check: string;
  readonly message: string;
  /** Further lines are commands to paste. */
  readonly remedy: string;
  /** For NodeUnreachable: the nodes that this machine cannot reach. */
  readonly nodes?: readonly string[];
};
