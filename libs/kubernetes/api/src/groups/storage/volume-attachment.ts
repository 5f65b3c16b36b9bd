// The strategy of VolumeAttachment.
import type { VolumeAttachment } from "../../gen/storage-v1.ts";
import { clientMetadata } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { dnsSubdomainProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { mapBytes } from "../../values/byte-length.ts";
import { validateInlineVolumeSpec } from "../core/persistent-volume/spec.ts";
import { roundToMilli } from "../core/resource-list.ts";
import { defaultSharedSources, validateCsiDriverName } from "../core/volume-sources.ts";

const metadataBytesMax = 256 * 1024;
const messageBytesMax = 1024;

const volumeAttachmentPrinter = printer<VolumeAttachment>(
  ["Name", "Attacher", "PV", "Node", "Attached", "Age"],
  (entry, nowMs) => [
    nameOf(entry),
    entry.spec.attacher,
    entry.spec.source.persistentVolumeName ?? "",
    entry.spec.nodeName,
    entry.status?.attached ?? false,
    ageOf(entry, nowMs),
  ],
);

export const volumeAttachmentStrategy = defineStrategy<VolumeAttachment>({
  allowUnconditionalUpdate: false,
  defaults({ spec }) {
    defaultSharedSources(spec.source.inlineVolumeSpec ?? {});
    roundToMilli(spec.source.inlineVolumeSpec?.capacity);
  },
  initialStatus: () => ({ attached: false }),
  statusKeeps: clientMetadata,
  validate: validateAttachment,
  validateCreate({ spec }, problems) {
    validateCsiDriverName(spec.attacher, problems.at("spec.attacher"));
    problems
      .at("spec.source.persistentVolumeName")
      .optionalText(spec.source.persistentVolumeName, dnsSubdomainProblems);
  },
  validateUpdate: ({ spec }, old, problems) => problems.at("spec").immutable(spec, old.spec),
  validateStatus: validateAttachmentStatus,
  printer: volumeAttachmentPrinter,
});

function validateAttachment({ spec }: VolumeAttachment, problems: Problems): void {
  problems.at("spec.attacher").requiredText(spec.attacher);
  problems.at("spec.nodeName").optionalText(spec.nodeName, dnsSubdomainProblems);
  const { inlineVolumeSpec: inline, persistentVolumeName: name } = spec.source;
  const at = problems.at("spec.source");
  const exactlyOne = "must specify exactly one of inlineVolumeSpec and persistentVolumeName";
  if (inline === undefined && name === undefined) at.required(exactlyOne);
  else if (inline !== undefined && name !== undefined) at.forbidden(exactlyOne);
  else if (inline !== undefined) validateInlineVolumeSpec(inline, at.at("inlineVolumeSpec"));
  else if (name === "") at.at("persistentVolumeName").required("must specify non empty persistentVolumeName");
}

function validateAttachmentStatus({ status }: VolumeAttachment, _old: VolumeAttachment, problems: Problems): void {
  if (mapBytes(status?.attachmentMetadata) > metadataBytesMax)
    problems.at("status.attachmentMetadata").tooLong(metadataBytesMax);
  for (const field of ["attachError", "detachError"] as const) {
    const at = problems.at("status").at(field);
    at.at("message").atMostBytes(status?.[field]?.message, messageBytesMax);
    at.at("errorCode").between(status?.[field]?.errorCode, 0, 2 ** 31 - 1);
  }
}
