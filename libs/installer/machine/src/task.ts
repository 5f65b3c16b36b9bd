// Background work of a machine's agent, beside its processes: each task starts with them and stops before them.
import type { ProblemTracker } from "@keelson/components/problems";
import type { ClusterReport, Supervisor } from "@keelson/supervisor";
import type { MachineFiles } from "./files.ts";
import type { Problem } from "./problem.ts";
import type { MachineSettings } from "./settings/machine-settings.ts";

export type AgentContext = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  readonly supervisor: Supervisor;
  /** What `keelson status` shows on this machine. */
  readonly describe: () => Promise<ClusterReport>;
  /** Of all tasks and processes. */
  readonly problems: () => readonly Problem[];
  /** `host:port` of each. */
  readonly apiServers: () => readonly string[];
  /** Writes a line to the agent's log. */
  readonly say: (text: string) => void;
};

export type RunningTask = {
  /** Lines for `keelson status`. */
  readonly warnings?: () => readonly string[];
  /** Only the continuous backup has this line for `keelson status`. */
  readonly backupSummary?: () => string | undefined;
  readonly problems?: () => readonly Problem[];
  /** Only the task that tracks the problems of the whole cluster has this. */
  readonly tracker?: ProblemTracker;
  readonly stop: () => void | Promise<void>;
};

/** Undefined where the task has nothing to do on this machine. */
export type AgentTask = (context: AgentContext) => RunningTask | undefined;
