// Controls whole nodes of a running cluster: `stop` is a power cut for everything on the node, and `start` boots it
// again. `destroy` also erases its disk; until it is started again, its machine does not exist.
import { AppError } from "@keelson/base";
import type { NodeControl, NodeReport, ProcessAction, ProcessSpec, Supervisor } from "@keelson/supervisor";
import { eraseDisk, isOn, onNode, powerOff, powerOn } from "./node-machine.ts";
import type { RealNodes } from "./real-nodes.ts";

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
      const all = (step: ProcessAction): readonly Promise<void>[] =>
        processesOf(name).map((process) => supervisor.act(step, process));
      if (action === "start") {
        if (machine !== undefined) await powerOn(machine);
        destroyed.delete(name);
        await Promise.all(all("start"));
        return onChange(control.list());
      }
      // In one tick: `kill` leaves no time to clean up, and `stop` prevents the restart and waits for the exit.
      await Promise.all([...all("kill"), ...all("stop")]);
      if (machine !== undefined) await powerOff(machine);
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
