// A program that ends with its effective user id, modulo 256, as its exit code: run from a file with the set-user-ID bit
// it tells whether a container's programs can gain rights. Shells and scripts cannot tell, they give such rights back.
import { executable, type Instruction, type Machine } from "../../libs/installer/images/src/machine-code/elf.ts";

const amd64: readonly Instruction[] = [
  ["b86b000000", "mov eax, 107", "geteuid()"],
  ["0f05", "syscall", ""],
  ["89c7", "mov edi, eax", ""],
  ["b83c000000", "mov eax, 60", "exit(that)"],
  ["0f05", "syscall", ""],
];

const arm64: readonly Instruction[] = [
  ["d28015e8", "mov x8, #175", "geteuid()"],
  ["d4000001", "svc #0", ""],
  ["d2800ba8", "mov x8, #93", "exit(that): it is in x0 already"],
  ["d4000001", "svc #0", ""],
];

export function effectiveUidProgram(machine: Machine): Uint8Array {
  return executable(machine, machine === "amd64" ? amd64 : arm64);
}
