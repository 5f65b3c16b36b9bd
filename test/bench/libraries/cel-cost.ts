// What the cost limit of libs/cel prevents: cel-js has none, and evaluates an expression for as long as it takes.
import { Environment } from "@marcbachmann/cel-js";
import { Cel } from "@keelson/cel";
import { cpuMicros, printRow } from "./measure.ts";

const expression = "l.all(a, l.all(b, l.all(c, a + b + c >= 0)))";

export function celCost(): void {
  const compiled = new Cel({ l: { kind: "dyn" } }).compile(expression);
  if (!compiled.ok) throw new Error(compiled.problem);
  const unlimited = new Environment().registerVariable("l", "dyn").parse(expression);
  printRow("CEL, three nested all() over one list", "libs/cel", "cel-js alone");
  for (const length of [100, 300]) {
    const l = Array.from({ length }, (_, i) => i);
    printRow(
      `  ${length} items, ms`,
      cpuMs(() => compiled.program.run({ l })),
      cpuMs(() => unlimited({ l: l.map(BigInt) })),
    );
  }
}

function cpuMs(run: () => unknown): number {
  const before = cpuMicros();
  run();
  return (cpuMicros() - before) / 1_000;
}
