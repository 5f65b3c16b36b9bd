// Tests that a VolumeAttributesClass is not deleted while a claim or volume refers to it.
import type { ObjectLike } from "@keelson/api";
import { expect, it } from "vitest";
import { tableView } from "../../test/table-view.ts";
import { attributesClassProtectionController, planAttributesClassProtection } from "./attributes-class-protection.ts";

const finalizers = ["kubernetes.io/vac-protection"];
const gold = (more: object): ObjectLike => ({
  apiVersion: "storage.k8s.io/v1",
  kind: "VolumeAttributesClass",
  metadata: { name: "gold", resourceVersion: "7", ...more },
});
const leaving = gold({ finalizers, deletionTimestamp: "2020-01-01T00:00:00Z" });
const user = (kind: string, rest: object): ObjectLike => ({ apiVersion: "v1", kind, metadata: { name: "a" }, ...rest });

function writesFor(objects: readonly ObjectLike[], revision?: number): unknown[] {
  const { indexes = [] } = attributesClassProtectionController;
  return planAttributesClassProtection(tableView(objects, { indexes, revision }), "gold").steps.flat();
}

it("a class gets the finalizer, and loses it when it is deleted and unused", () => {
  expect(writesFor([gold({})])).toMatchObject([{ object: { metadata: { finalizers } } }]);
  expect(writesFor([gold({ finalizers })])).toEqual([]);
  const other = user("PersistentVolume", { spec: { volumeAttributesClassName: "silver" } });
  expect(writesFor([leaving, other])).toMatchObject([{ object: { metadata: { finalizers: [] } } }]);
});

it.each([
  user("PersistentVolume", { spec: { volumeAttributesClassName: "gold" } }),
  user("PersistentVolumeClaim", { spec: { volumeAttributesClassName: "gold" } }),
  user("PersistentVolumeClaim", { status: { currentVolumeAttributesClassName: "gold" } }),
  user("PersistentVolumeClaim", { status: { modifyVolumeStatus: { targetVolumeAttributesClassName: "gold" } } }),
])("a class stays while it is used by %j", (object) => {
  expect(writesFor([leaving, object])).toEqual([]);
});

it("a class stays while the informers lag behind its deletion", () => {
  expect(writesFor([leaving], 6)).toEqual([]);
});
