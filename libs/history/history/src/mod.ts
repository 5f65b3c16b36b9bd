// Queries over a cluster's history, and what `why`, undo and the change feed read it with.
export { isComponent, parseCause, toolOf } from "./cause.ts";
export type { Change } from "./change.ts";
export { changeOf, fieldsMax, plainRef, tidy } from "./change.ts";
export { describeChange } from "./describe-change.ts";
export type { PatchLine } from "./diff/patch-lines.ts";
export { patchLines } from "./diff/patch-lines.ts";
export { changedPaths, fieldChanges, pairsOf } from "./diff/field-changes.ts";
export type { Path } from "./diff/path.ts";
export { childrenOf, findFields, formatPath, valueAt } from "./diff/path.ts";
export { type Edit, revert, type Reverted } from "./diff/revert.ts";
export { yamlLines } from "./diff/yaml-lines.ts";
export { applicationOf, inventories } from "./gitops/applications.ts";
export { applicationName, describeOrigin } from "./gitops/describe.ts";
export { lastAppliedBy } from "./gitops/last-applied.ts";
export type { GitOpsApplication, GitOpsOrigin } from "./gitops/tool.ts";
export { isLease } from "./heartbeats.ts";
export { hasHookAnnotation, helmReleaseOf, helmStatusOf, isByHelm, isHelmHook, isHelmRecord } from "./helm-run.ts";
export type { HistorySource } from "./history.ts";
export { History } from "./history.ts";
export { withField, withoutFields } from "./json.ts";
export {
  commandGapMs,
  indexBytesDefault,
  inferenceWindowMs,
  ownChangesMax,
  pageItemsDefault,
  pageItemsMax,
  readBatch,
  relatedObjectsMax,
  secretVersionsMax,
  undoObjectsMax,
} from "./limits.ts";
export type { Lost } from "./lost-version.ts";
export { bareTypeOf, isErased, lostText, placeholderOf, requireNotErased, whyLost } from "./lost-version.ts";
export type { ObjectRef, ResourceRef } from "@keelson/findings/object-ref";
export { builtinRef, displayName, isCustom, isResource, resourceName } from "@keelson/findings/object-ref";
export { keyOfRef, parseObject, refOfKey, refOfKind } from "./object-keys.ts";
export { isOwnedBy, ownerOf, uidOf } from "./owners.ts";
export type { Versions } from "./presentation.ts";
export { hideSecretValues, hideSensitive, isSecret, mapSecretValues, withoutBookkeeping } from "./presentation.ts";
export type { Blame, BlameLine } from "./queries/blame.ts";
export { blame, type Field, findOrigins, lastVersion, rowsOfLastObject } from "./queries/blame.ts";
export { chainOf, effectsOf, foldRepeats } from "./queries/causes.ts";
export { batchesOf } from "./queries/page.ts";
export { withoutPrivateKeys } from "./redaction/private-keys.ts";
export type { ObjectDiff } from "./queries/diff.ts";
export { compareStates, diff, loadSpans, spansOf } from "./queries/diff.ts";
export type { PastEvent } from "./queries/events.ts";
export { searchEvents } from "./queries/events.ts";
export type { LogQuery } from "./queries/log.ts";
export { log } from "./queries/log.ts";
export type { ChangeRecord } from "./queries/records.ts";
export { records } from "./queries/records.ts";
export type { Range, Scope } from "./queries/scope.ts";
export { isInScope, isRoutine, rowsForward, startsDeletion, withContents } from "./queries/scope.ts";
export type { Shown } from "./queries/show.ts";
export { commandChanges, loadRevision, show } from "./queries/show.ts";
export type { StoredObject } from "./queries/state.ts";
export { state } from "./queries/state.ts";
export type { ClusterIdentity, Gap, RecordedResource, RecordingStatus } from "./recording/status.ts";
export { describeGap, isRecorded } from "./recording/status.ts";
export { lacksValues, unrecordedValuesAnnotation } from "./recording/unrecorded-values.ts";
export type { Retention } from "./retention.ts";
export { retentionOf } from "./retention.ts";
export { type Found, type LoadedChange, Reader } from "./reader.ts";
export type { ChangeType, IndexView, RevisionIndex, Row, Scanned } from "./revision-index.ts";
export { isTagName, parseMoment, parseWhen, resolveWhen, whenForms } from "./when.ts";
export { type PastPermission, PastRule } from "./past-rule.ts";
export { type Period, RevisionSet } from "./revision-set.ts";
export { oldSecretsPermission, withheldError, withheldText, withheldWarning } from "./withheld.ts";
