// The pause program, which holds a pod's namespaces open. As PID 1 of a shared PID namespace it must reap orphans, and
// it must wait for SIGTERM explicitly, because PID 1 has no default signal actions. In C:
//
// - `sigaction(SIGCHLD, SIG_IGN);` so that exited children are reaped automatically
// - `sigprocmask(SIG_BLOCK, {SIGINT, SIGTERM});` so that these stay pending
// - `while (sigtimedwait({SIGINT, SIGTERM}) < 0) {}`
// - `exit(0);`
//
// It is written as machine code because the machines that build images have no compiler. Each row is one instruction:
// its code, its assembly and a comment.
import { executable, type Instruction, type Machine } from "./elf.ts";

const data = [
  // At 0x400078, `ignore`: struct sigaction, four words: the handler, SIG_IGN = 1; no flags; no restorer; no mask.
  ..."01 00 00 00 00 00 00 00  00 00 00 00 00 00 00 00  00 00 00 00 00 00 00 00  00 00 00 00 00 00 00 00".split(/ +/),
  // At 0x400098, `signals`: the set {SIGINT = 2, SIGTERM = 15}, bits 1 and 14.
  ..."02 40 00 00 00 00 00 00".split(" "),
];

/** Number of the system call in rax, arguments in rdi, rsi, rdx, r10; all but rax keep their values. Bytes in order. */
const amd64: readonly Instruction[] = [
  ["b80d000000", "mov eax, 13", "rt_sigaction("],
  ["bf11000000", "mov edi, 17", "  SIGCHLD,"],
  ["be78004000", "mov esi, 0x400078", "  ignore,"],
  ["31d2", "xor edx, edx", "  NULL: nobody wants the action before it,"],
  ["41ba08000000", "mov r10d, 8", "  bytes of a signal set)"],
  ["0f05", "syscall", ""],
  ["b80e000000", "mov eax, 14", "rt_sigprocmask("],
  ["31ff", "xor edi, edi", "  SIG_BLOCK,"],
  ["be98004000", "mov esi, 0x400098", "  signals, NULL, 8)"],
  ["0f05", "syscall", ""],
  ["b880000000", "wait: mov eax, 128", "rt_sigtimedwait("],
  ["bf98004000", "mov edi, 0x400098", "  signals,"],
  ["31f6", "xor esi, esi", "  NULL: the signal's number is enough, NULL: no time-out, 8)"],
  ["0f05", "syscall", ""],
  ["85c0", "test eax, eax", "below zero: SIGCONT or a debugger interrupted it"],
  ["78ee", "js wait", ""],
  ["b83c000000", "mov eax, 60", "exit("],
  ["31ff", "xor edi, edi", "  0)"],
  ["0f05", "syscall", ""],
];

/** Number of the system call in x8, arguments in x0 to x3; all but x0 keep their values. Words of 32 bits. */
const arm64: readonly Instruction[] = [
  ["d28010c8", "mov x8, #134", "rt_sigaction("],
  ["d2800220", "mov x0, #17", "  SIGCHLD,"],
  ["d2a00801", "mov x1, #0x400000", "  ignore,"],
  ["f2800f01", "movk x1, #0x78", ""],
  ["d2800002", "mov x2, #0", "  NULL: nobody wants the action before it,"],
  ["d2800103", "mov x3, #8", "  bytes of a signal set)"],
  ["d4000001", "svc #0", ""],
  ["d28010e8", "mov x8, #135", "rt_sigprocmask("],
  ["d2800000", "mov x0, #0", "  SIG_BLOCK,"],
  ["f2801301", "movk x1, #0x98", "  signals, NULL, 8)"],
  ["d4000001", "svc #0", ""],
  ["d2801128", "wait: mov x8, #137", "rt_sigtimedwait("],
  ["d2a00800", "mov x0, #0x400000", "  signals,"],
  ["f2801300", "movk x0, #0x98", ""],
  ["d2800001", "mov x1, #0", "  NULL: the signal's number is enough, NULL: no time-out, 8)"],
  ["d4000001", "svc #0", ""],
  ["37ffff60", "tbnz w0, #31, wait", "below zero: SIGCONT or a debugger interrupted it"],
  ["d2800ba8", "mov x8, #93", "exit("],
  ["d2800000", "mov x0, #0", "  0)"],
  ["d4000001", "svc #0", ""],
];

const instructions = { amd64, arm64 } as const;

/** The program's file, of a few hundred bytes. */
export function pauseProgram(machine: Machine): Uint8Array {
  return executable(machine, instructions[machine], Buffer.from(data.join(""), "hex"));
}
