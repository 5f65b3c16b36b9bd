// The other machines of the cluster, as this one knows them: API servers for its front, control-plane machines for its event log
// and its member of the store. The cluster itself says who there is; while it cannot be asked, machines ask each other.
import { readFileSync } from "node:fs";
import type { ApiClient } from "@keelson/control";
import { certificatesIn } from "@keelson/pki";
import { otherHostsOf } from "../api/server-addresses.ts";
import type { MachineFiles } from "../files.ts";
import { authorityHash } from "../pki/authority-hash.ts";
import { isLoopback, machinePorts, openAddress } from "../ports.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { AddressBook } from "./address-book.ts";
import { ApiServers } from "./api-servers.ts";
import { askApiServers } from "./ask-api-server.ts";
import { apiServersFile, followApiServers, rememberedServers } from "./follow-api-servers.ts";
import { Lookout, type Seen } from "./lookout.ts";

export type NeighboursOptions = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  readonly client: () => ApiClient;
  /** Hosts of other control-plane machines are not what they were. */
  readonly onChange: () => void;
};

export class Neighbours {
  readonly servers: ApiServers;
  readonly book: AddressBook;
  readonly #options: NeighboursOptions;
  readonly #serversFile: string;
  #lookout: Lookout | undefined;
  #isClosed = false;
  /** The cluster said lately who there is. */
  #isTold = false;

  constructor(options: NeighboursOptions) {
    const { files, settings } = options;
    this.#options = options;
    this.#serversFile = apiServersFile(files);
    this.book = new AddressBook(peerAddressesFile(files));
    const known = [...rememberedServers(this.#serversFile), ...settings.apiServers];
    const authority = (): string => readFileSync(files.pki("ca.crt"), "utf8");
    this.servers = new ApiServers(askApiServers(authority), settings.address, [...new Set(known)]);
  }

  /** Of the other control-plane machines. */
  get hosts(): readonly string[] {
    return otherHostsOf(this.servers.addresses, this.#options.settings.address);
  }

  start(): void {
    const { files, settings, client, onChange } = this.#options;
    const { name, role, address, apiPort } = settings;
    // Machines of a test have loopback alone, where nobody is missed.
    if (!isLoopback(address))
      this.#lookout = new Lookout({
        port: machinePorts.front,
        host: openAddress(address),
        cluster: certificatesIn(readFileSync(files.pki("ca.crt"), "utf8")).map(authorityHash),
        self: { name, address, ...(role === "control-plane" ? { apiServer: `${address}:${apiPort}` } : {}) },
        onSeen: (machine) => this.#seen(machine),
      });
    void followApiServers({
      client,
      servers: this.servers,
      file: this.#serversFile,
      isStopped: () => this.#isClosed,
      onAnswer: () => (this.#isTold = true),
      onSilence: () => {
        this.#isTold = false;
        this.#lookout?.askUntil(() => this.#isTold);
      },
      onChange,
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#lookout?.close();
    this.servers.close();
  }

  #seen({ name, address, apiServer }: Seen): void {
    if (apiServer === undefined) return;
    const isNew = this.book.note(name, address);
    if (this.servers.addresses.includes(apiServer)) return;
    this.servers.set([...this.servers.addresses, apiServer]);
    if (isNew) this.#options.onChange();
  }
}

/** Where the store finds members whose addresses have changed. */
export function peerAddressesFile({ layout }: MachineFiles): string {
  return layout.data("peer-addresses");
}
