// Encodes whole messages with name compression (RFC 1035 4.1.4). It also returns the record boundaries, so a response
// can be truncated without encoding it again.
import { assert } from "@keelson/base";
import { labelBytesMax, messageBytesMax } from "../limits.ts";
import { type DnsRecord, internetClass, type Message, recordType, typeOf } from "./record.ts";

export type EncodedMessage = {
  readonly bytes: Uint8Array;
  /** Where the answers begin, then the end of each. */
  readonly answerEnds: readonly number[];
  /** Where the authorities end and the additional records begin. */
  readonly authoritiesEnd: number;
};

/** `message.edns` is appended last. Records beyond 64 KiB are left out, and the TC bit is set. */
export function encodeMessage(message: Message): EncodedMessage {
  const writer = new MessageWriter();
  for (const word of [message.id, message.flags, message.questions.length, 0, 0, 0]) writer.u16(word);
  for (const { name, type, class: klass } of message.questions) {
    writer.name(name);
    writer.u16(type);
    writer.u16(klass);
  }
  const answerEnds = [writer.length];
  for (const record of message.answers) {
    if (!writer.record(record)) break;
    answerEnds.push(writer.length);
  }
  const isCut = answerEnds.length - 1 < message.answers.length;
  const authorities = isCut ? 0 : writer.records(message.authorities);
  const authoritiesEnd = writer.length;
  let additionals = isCut ? 0 : writer.records(message.additionals);
  if (message.edns !== undefined) {
    writer.u8(0);
    writer.u16(recordType.OPT);
    writer.u16(message.edns.payloadBytes);
    writer.u32(message.edns.version * 0x1_0000 + (message.edns.isDnssecOk ? 0x8000 : 0));
    writer.u16(0);
    additionals++;
  }
  const bytes = writer.finish();
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (isCut) view.setUint16(2, message.flags | 0x0200);
  [answerEnds.length - 1, authorities, additionals].forEach((count, index) => view.setUint16(6 + index * 2, count));
  return { bytes, answerEnds, authoritiesEnd };
}

/** Space reserved for the final EDNS record. */
const reservedBytes = 16;

class MessageWriter {
  #bytes = new Uint8Array(512);
  #view = new DataView(this.#bytes.buffer);
  length = 0;
  /** The compression table: the offset at which each name suffix was first written. */
  readonly #names = new Map<string, number>();

  u8(value: number): void {
    this.#reserve(1);
    this.#view.setUint8(this.length, value);
    this.length += 1;
  }

  u16(value: number): void {
    this.#reserve(2);
    this.#view.setUint16(this.length, value);
    this.length += 2;
  }

  u32(value: number): void {
    this.#reserve(4);
    this.#view.setUint32(this.length, value);
    this.length += 4;
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.length);
    this.length += bytes.length;
  }

  /** `isWhole` disables compression, as required in record types that RFC 1035 does not define. */
  name(name: string, isWhole = false): void {
    let rest = name;
    while (rest !== "") {
      const known = this.#names.get(rest);
      if (known !== undefined && !isWhole) return this.u16(0xc000 | known);
      if (known === undefined && this.length < 0x4000) this.#names.set(rest, this.length);
      const dot = rest.indexOf(".");
      const label = dot < 0 ? rest : rest.slice(0, dot);
      rest = dot < 0 ? "" : rest.slice(dot + 1);
      this.#label(label);
    }
    this.u8(0);
  }

  #label(text: string): void {
    const start = this.length;
    this.u8(0);
    for (let at = 0; at < text.length; at++) {
      if (text[at] !== "\\") this.u8(text.charCodeAt(at));
      else {
        this.u8(Number(text.slice(at + 1, at + 4)));
        at += 3;
      }
    }
    const length = this.length - start - 1;
    assert(length > 0 && length <= labelBytesMax, "a label has 1 to 63 bytes", { text });
    this.#view.setUint8(start, length);
  }

  /** Returns how many of the records fit. */
  records(records: readonly DnsRecord[]): number {
    const left = records.findIndex((record) => !this.record(record));
    return left < 0 ? records.length : left;
  }

  /** False, and nothing written, when it does not fit any more. */
  record({ name, ttlSeconds, data }: DnsRecord): boolean {
    const start = this.length;
    this.name(name);
    this.u16(typeOf(data));
    this.u16(internetClass);
    this.u32(ttlSeconds);
    const lengthAt = this.length;
    this.u16(0);
    this.#data(data);
    this.#view.setUint16(lengthAt, this.length - lengthAt - 2);
    if (this.length <= messageBytesMax - reservedBytes) return true;
    this.length = start;
    for (const [known, at] of this.#names) if (at >= start) this.#names.delete(known);
    return false;
  }

  #data(data: DnsRecord["data"]): void {
    switch (data.kind) {
      case "address":
        return this.raw(data.address);
      case "name":
        return this.name(data.target);
      case "service":
        for (const word of [data.priority, data.weight, data.port]) this.u16(word);
        return this.name(data.target, true);
      case "text":
        for (const part of data.texts) {
          this.u8(part.length);
          this.raw(part);
        }
        return;
      case "authority":
        this.name(data.server);
        this.name(data.mailbox);
        for (const word of [data.serial, data.refreshSeconds, data.retrySeconds, data.expireSeconds]) this.u32(word);
        return this.u32(data.absentSeconds);
      case "raw":
        return this.raw(data.bytes);
    }
  }

  finish(): Uint8Array {
    return this.#bytes.slice(0, this.length);
  }

  #reserve(more: number): void {
    if (this.length + more <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(this.#bytes.length * 2, this.length + more));
    larger.set(this.#bytes.subarray(0, this.length));
    this.#bytes = larger;
    this.#view = new DataView(larger.buffer);
  }
}
