// Storage for container logs: a bounded sequence of messages that are found by subject. Subjects and filters have the
// syntax of NATS. Every call rejects with AppError `logs.unavailable` if the store does not answer.

export type LogMessage = { readonly sequence: number; readonly subject: string; readonly bytes: Uint8Array };

export interface LogStore {
  readonly address: string;
  readonly isConnected: boolean;
  /** A message whose `id` was appended shortly before is not stored again. */
  append(subject: string, bytes: Uint8Array, id: string): Promise<void>;
  /** The sequence number of the newest message. */
  lastSequence(): Promise<number>;
  /** The subjects that match and have messages. */
  subjects(filter: string): Promise<readonly string[]>;
  /** The first matching message at or after `sequence`. */
  next(filter: string, sequence: number): Promise<LogMessage | undefined>;
  last(subject: string): Promise<LogMessage | undefined>;
  /** Removes a message and overwrites its bytes on the disk. It may be gone already. */
  erase(sequence: number): Promise<void>;
}

/** The cluster's log stores. They are independent of each other, and their number can change. */
export type LogStores = () => readonly LogStore[];
