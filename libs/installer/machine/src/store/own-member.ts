// The agent's connection to the store member on its own machine, or to that of a store-only machine.
import { readFileSync } from "node:fs";
import { createGrpcClient } from "@keelson/adapters/grpc";
import type { RpcChannel } from "@keelson/ports";
import type { MachineFiles } from "../files.ts";
import { machinePorts } from "../listeners.ts";

export class OwnMember {
  readonly #files: MachineFiles;
  readonly #address: string;
  #channel: RpcChannel | undefined;

  constructor(files: MachineFiles, address: string) {
    this.#files = files;
    this.#address = address;
  }

  /** One caller at a time. After a failure the next call connects again, with the certificates that are on disk then. */
  async call<T>(use: (channel: RpcChannel) => Promise<T>): Promise<T> {
    try {
      return await use((this.#channel ??= this.#connect()));
    } catch (error) {
      this.close();
      throw error;
    }
  }

  close(): void {
    this.#channel?.close();
    this.#channel = undefined;
  }

  #connect(): RpcChannel {
    const read = (name: string): string => readFileSync(this.#files.pki(`etcd/${name}`), "utf8");
    const tls = {
      ca: read("ca.crt"),
      certificate: read("healthcheck-client.crt"),
      key: read("healthcheck-client.key"),
    };
    return createGrpcClient().connect(`${this.#address}:${machinePorts.storeClient}`, tls);
  }
}
