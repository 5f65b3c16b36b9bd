// Controls whole nodes of a running cluster: `stop` shuts a node down, `kill` is a power cut, and `start` boots it
// again. `destroy` cuts the power and erases its disk; until it is started again, its machine does not exist.
import { AppError } from "@keelson/base";
import type { NodeControl, NodeReport, ProcessAction, ProcessSpec, Supervisor } from "@keelson/supervisor";
import { eraseDisk } from "./node-disk.ts";
import { isOn, onNode, powerOff, powerOn } from "./node-machine.ts";
import type { RealNodes } from "./real-nodes.ts";
import { stopPods } from "./shut-down.ts";

/** `onChange` gets the nodes that exist: at once, and after each action. */
export function createNodeControl(
  specs: readonly ProcessSpec[],
  supervisor: Supervisor,
  realNodes: RealNodes | undefined,
  onChange: (nodes: readonly NodeReport[]) => void,
): NodeControl {
  const names = [...new Set(specs.flatMap(({ node }) => node ?? []))];
  const processesOf = (name: string): readonly string[] =>
    specs.filter(({ node }) => node === name).map((spec) => spec.name);
  const machineOf = (name: string) => realNodes?.machines.find((machine) => machine.name === name);
  const destroyed = new Set<string>();
  /** By node: the shutdown that is under way, and what cuts it short. */
  const shutdowns = new Map<string, { readonly done: Promise<void>; readonly force: AbortController }>();
  const turnOff = async (name: string, force: AbortSignal): Promise<void> => {
    const machine = machineOf(name);
    if (machine !== undefined) await stopPods(machine, supervisor, force);
    // In one tick: `kill` leaves no time to clean up, and `stop` prevents the restart and waits for the exit.
    await Promise.all([...actOnAll("kill", name), ...actOnAll("stop", name)]);
    if (machine !== undefined) await powerOff(machine, force);
  };
  const actOnAll = (action: ProcessAction, name: string): readonly Promise<void>[] =>
    processesOf(name).map((process) => supervisor.act(action, process));
  const control: NodeControl = {
    list: () =>
      names
        .filter((name) => !destroyed.has(name))
        .map((name) => {
          const machine = machineOf(name);
          const states = supervisor.states().filter((state) => processesOf(name).includes(state.name));
          return {
            name,
            runtime: machine === undefined ? "hollow" : "containerd",
            on: machine === undefined ? states.some(({ stopped }) => !stopped) : isOn(machine),
            ready: states.every(({ ready }) => ready),
            address: machine?.network.address,
            enter: machine === undefined ? [] : onNode(machine),
          };
        }),
    act: async (action, name) => {
      if (!names.includes(name))
        throw new AppError("local.unknown-node", `no node named ${name}; there are ${names.join(", ")}`);
      const machine = machineOf(name);
      if (action === "start") {
        await shutdowns.get(name)?.done;
        if (machine !== undefined && realNodes !== undefined) await powerOn(machine, realNodes.mountCommand);
        destroyed.delete(name);
        await Promise.all(actOnAll("start", name));
        return onChange(control.list());
      }
      const force = shutdowns.get(name)?.force ?? new AbortController();
      if (action !== "stop") force.abort();
      const done = shutdowns.get(name)?.done ?? turnOff(name, force.signal).finally(() => shutdowns.delete(name));
      shutdowns.set(name, { done, force });
      await done;
      if (action === "destroy") {
        if (machine !== undefined) eraseDisk(machine);
        destroyed.add(name);
      }
      onChange(control.list());
    },
  };
  onChange(control.list());
  return control;
}
