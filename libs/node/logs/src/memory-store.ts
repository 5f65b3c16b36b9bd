// A log store in memory, for tests.
import { AppError } from "@keelson/base";
import type { LogMessage, LogStore } from "@keelson/ports";

export class MemoryLogStore implements LogStore {
  readonly address: string;
  readonly messages: LogMessage[] = [];
  isConnected = true;

  constructor(address: string) {
    this.address = address;
  }

  async append(subject: string, bytes: Uint8Array): Promise<void> {
    this.messages.push({ sequence: (this.#matching("logs").at(-1)?.sequence ?? 0) + 1, subject, bytes });
  }

  async lastSequence(): Promise<number> {
    return this.#matching("logs").at(-1)?.sequence ?? 0;
  }

  async subjects(filter: string): Promise<readonly string[]> {
    return [...new Set(this.#matching(filter).map(({ subject }) => subject))];
  }

  async next(filter: string, sequence: number): Promise<LogMessage | undefined> {
    return this.#matching(filter).find((message) => message.sequence >= sequence);
  }

  async last(subject: string): Promise<LogMessage | undefined> {
    return this.#matching(subject).at(-1);
  }

  async erase(sequence: number): Promise<void> {
    const index = this.#matching("logs").findIndex((message) => message.sequence === sequence);
    if (index >= 0) this.messages.splice(index, 1);
  }

  #matching(filter: string): readonly LogMessage[] {
    if (!this.isConnected) throw new AppError("logs.unavailable", `${this.address} is down`);
    const wanted = filter.split(".");
    return this.messages.filter(({ subject }) => {
      const tokens = subject.split(".");
      return wanted.every((token, at) => token === "*" || token === tokens[at]);
    });
  }
}
