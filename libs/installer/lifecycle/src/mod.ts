// Join, leave, reset, restore, upgrade and reconfigure a machine: pure plans, run through ports.
export { join, leave, reconfigure, reset, restore, upgrade } from "./commands.ts";
export { isSuperseded, type MachineFacts, type Member, type NodeFacts } from "./facts.ts";
export { awaitClearance, type Clearance, clearanceOf, findOlderStores } from "./fence.ts";
export { firstGeneration, type Generation, generationOf, type GenerationRecord, isNewer } from "./generation.ts";
export {
  type Announcement,
  type ApiView,
  type ExchangeEffect,
  GenerationExchange,
  type Send,
  type Signatures,
} from "./generation-exchange.ts";
export { exchangeTickMs, peersMax } from "./limits.ts";
export { type ApiStep, type MachineStep, rollBack, type Step, type StoreStep } from "./plan.ts";
export { obstacleToTakingOver, type RestoreSource } from "./plans/restore.ts";
export type { LifecyclePorts, LockAttempt, RunningStore, Survey } from "./ports.ts";
export { isEarlierVersion, type Release, releaseToStart, type Selection } from "./release.ts";
export { carryOut, fulfils, type ChangeFacts } from "./rollout/carry-out.ts";
export { finishReboot, rollBackRollout, rollOut, type RolloutRequest } from "./rollout/coordinator.ts";
export type { ClusterStep, ListedMachine } from "./rollout/plan-rollout.ts";
export type { RolloutPorts } from "./rollout/ports.ts";
export type {
  Change,
  FileDigest,
  Job,
  MachineState,
  ChangeRequest,
  RollbackPoint,
  Rollout,
  Target,
} from "./rollout/rollout.ts";
export { commandOf, describeChange, undoCommandOf } from "./rollout/rollout.ts";
export { runPlan, withRollback } from "./run-plan.ts";
export {
  clusterIdOf,
  disabledPartsOf,
  type ClusterSettings,
  type ExtraArgs,
  withoutRemovedFlags,
  hasStoreMember,
  type MachineRole,
  type MachineSettings,
  type Operation,
  roleNames,
  withoutOperation,
} from "./settings.ts";
export { lockLost } from "./plans/rejections.ts";
