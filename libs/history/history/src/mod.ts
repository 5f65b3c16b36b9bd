// Queries over a cluster's history, and undo.
export { isComponent } from "./cause.ts";
export type { Change } from "./change.ts";
export { plainRef } from "./change.ts";
export type { PatchLine } from "./diff/patch-lines.ts";
export { patchLines } from "./diff/patch-lines.ts";
export { changedPaths } from "./diff/field-changes.ts";
export type { Path } from "./diff/path.ts";
export { childrenOf, formatPath, valueAt } from "./diff/path.ts";
export { revert } from "./diff/revert.ts";
export { inventories } from "./gitops/applications.ts";
export { applicationName, describeOrigin } from "./gitops/describe.ts";
export type { GitOpsOrigin } from "./gitops/tool.ts";
export { isLease } from "./heartbeats.ts";
export type { HistorySource } from "./history.ts";
export { History } from "./history.ts";
export { withField, withoutFields } from "./json.ts";
export { indexBytesDefault, pageItemsDefault, pageItemsMax } from "./limits.ts";
export type { Lost } from "./lost-version.ts";
export { bareTypeOf, lostText, placeholderOf, requireNotErased, whyLost } from "./lost-version.ts";
export type { ObjectRef, ResourceRef } from "./object-ref.ts";
export {
  builtinRef,
  displayName,
  isCustom,
  isResource,
  keyOfRef,
  parseObject,
  refOfKey,
  refOfKind,
  resourceName,
} from "./object-ref.ts";
export type { Versions } from "./presentation.ts";
export { hideSecretValues, isSecret, mapSecretValues, withoutBookkeeping } from "./presentation.ts";
export type { Blame, BlameLine } from "./queries/blame.ts";
export { blame, lastVersion } from "./queries/blame.ts";
export { withoutPrivateKeys } from "./redaction/private-keys.ts";
export type { ObjectDiff } from "./queries/diff.ts";
export { compareStates, diff } from "./queries/diff.ts";
export type { PastEvent } from "./queries/events.ts";
export { searchEvents } from "./queries/events.ts";
export type { LogQuery } from "./queries/log.ts";
export { log } from "./queries/log.ts";
export type { ChangeRecord } from "./queries/records.ts";
export { records } from "./queries/records.ts";
export type { Range, Scope } from "./queries/scope.ts";
export { isRoutine, withContents } from "./queries/scope.ts";
export type { Shown } from "./queries/show.ts";
export { show } from "./queries/show.ts";
export type { StoredObject } from "./queries/state.ts";
export { state } from "./queries/state.ts";
export type { Explanation } from "./queries/why.ts";
export { problemsOf, why } from "./queries/why.ts";
export type { ClusterIdentity, Gap, RecordedResource, RecordingStatus } from "./recording/status.ts";
export { describeGap, isRecorded } from "./recording/status.ts";
export { requireCurrent } from "./recording/require-current.ts";
export { unrecordedValuesAnnotation } from "./recording/unrecorded-values.ts";
export type { Retention } from "./retention.ts";
export { retentionOf } from "./retention.ts";
export { Reader } from "./reader.ts";
export type { IndexView, RevisionIndex, Scanned } from "./revision-index.ts";
export type { AppliedUndo, UndoSession } from "./undo/apply.ts";
export { applyUndo, lossId } from "./undo/apply.ts";
export type { UndoClient } from "./undo/execute.ts";
export { executeUndo } from "./undo/execute.ts";
export type { Loss, Note, NoteType, Remark, UndoPlan, UndoStep } from "./undo/plan.ts";
export { planUndoCommand } from "./undo/undo-command.ts";
export { planUndoTo } from "./undo/undo-to.ts";
export type { Verdict } from "./diagnosis/verdict.ts";
export type { Wait } from "./diagnosis/wait.ts";
export { isTagName, parseMoment, parseWhen, resolveWhen, whenForms } from "./when.ts";
export { type Dump, examineDump } from "./examine/dump.ts";
export { ClusterScope } from "./feed/cluster-scope.ts";
export { clusterView } from "./feed/cluster-view.ts";
export { resumePosition } from "./feed/cursor.ts";
export { type FeedLog, readFeed } from "./feed/feed.ts";
export { apiSource, type FeedSource, firstEvent, followLines, parseEventHead } from "./feed/follow.ts";
export { storeSource } from "./feed/store-source.ts";
export { type PastPermission, PastRule } from "./past-rule.ts";
export { isSuccessor, parseMessage, type StoredMessage } from "./relay/cloud-event.ts";
export { Relay } from "./relay/relay.ts";
export { streamSource } from "./relay/stream-source.ts";
export { type Period, RevisionSet } from "./revision-set.ts";
export { oldSecretsPermission, withheldText, withheldWarning } from "./withheld.ts";
