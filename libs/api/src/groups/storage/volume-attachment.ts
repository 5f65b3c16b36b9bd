// The strategy of VolumeAttachment.
import type { VolumeAttachment } from "../../gen/storage-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";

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
  printer: volumeAttachmentPrinter,
});
