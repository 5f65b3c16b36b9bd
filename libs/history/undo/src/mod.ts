// Undo: the plan, which the API server computes, and its execution by a client.
export { type AppliedUndo, applyUndo, lossId, type UndoSession } from "./apply.ts";
export { executeUndo, type UndoClient } from "./execute.ts";
export type { Loss, Note, NoteType, Remark, UndoPlan, UndoStep } from "./plan.ts";
export { requireCurrent } from "./require-current.ts";
export { overwriting } from "./revert-object.ts";
export { planUndoCommand } from "./undo-command.ts";
export { planUndoTo } from "./undo-to.ts";
