// Builds a minimal static Linux executable: an ELF header and one segment with data and code (System V ABI, chapter 4).
import { assert } from "@keelson/base";

export type Machine = "amd64" | "arm64";

/** Machine code, assembly and a comment. The code is a byte sequence on amd64 and a 32-bit word on arm64. */
export type Instruction = readonly [code: string, assembly: string, purpose: string];

/** What the ELF header calls them: EM_X86_64 and EM_AARCH64. */
const machineNumbers = { amd64: 62, arm64: 183 } as const;

const HEADERS_BYTES = 64 + 56;
/** The load address: a multiple of 64 KiB, the largest page size on arm64. */
const BASE = 0x400000;

/** A static executable: `data` lies at address 0x400078, the code follows it. Both can be read, neither written. */
export function executable(
  machine: Machine,
  instructions: readonly Instruction[],
  data = new Uint8Array(),
): Uint8Array {
  const code = assemble(machine, instructions);
  const size = HEADERS_BYTES + data.length + code.length;
  assert(size <= 4096, "the program fits a page", { size });
  const bytes = new Uint8Array(size);
  const view = new DataView(bytes.buffer);
  const number64 = (offset: number, value: number): void => view.setBigUint64(offset, BigInt(value), true);

  bytes.set([0x7f, 0x45, 0x4c, 0x46, 2, 1, 1]); // "\x7fELF", 64 bits, little-endian, version 1
  view.setUint16(16, 2, true); // ET_EXEC: runs at a fixed address
  view.setUint16(18, machineNumbers[machine], true);
  view.setUint32(20, 1, true); // version 1, again
  number64(24, BASE + HEADERS_BYTES + data.length); // the first instruction
  number64(32, 64); // the segment's header follows this one
  view.setUint16(52, 64, true); // size of this header
  view.setUint16(54, 56, true); // size of a segment's header
  view.setUint16(56, 1, true); // one segment

  view.setUint32(64, 1, true); // PT_LOAD: map it
  view.setUint32(68, 5, true); // readable, executable
  number64(72, 0); // from the start of the file
  number64(80, BASE);
  number64(88, BASE);
  number64(96, size); // bytes in the file
  number64(104, size); // bytes in memory
  number64(112, 0x10000); // alignment

  bytes.set(data, HEADERS_BYTES);
  bytes.set(code, HEADERS_BYTES + data.length);
  return bytes;
}

function assemble(machine: Machine, instructions: readonly Instruction[]): Uint8Array {
  const codes = instructions.map(([hex]) => Buffer.from(hex, "hex"));
  // Instruction words are little-endian.
  if (machine === "arm64") for (const word of codes) word.reverse();
  return Buffer.concat(codes);
}
