// Name resolution: host addresses and SRV records.

/** An SRV record. */
export type ServiceRecord = {
  /** Without the trailing dot. */
  readonly host: string;
  readonly port: number;
  /** Lower values are tried first. */
  readonly priority: number;
};

/** Both methods reject with AppError `net.unknown-name` if the name does not exist or the lookup fails. */
export interface Names {
  /** All addresses of a host. */
  addresses(host: string): Promise<readonly string[]>;
  /** The records at `_service._tcp.domain`. */
  services(name: string): Promise<readonly ServiceRecord[]>;
}
