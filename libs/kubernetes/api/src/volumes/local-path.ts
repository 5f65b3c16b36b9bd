// The names shared by the local-path provisioner and the nodes that hold the volumes' directories.

export const localPath = {
  /** `provisioner` of the StorageClasses it serves. */
  provisioner: "keelson.dev/local-path",
  /** On a Node: the directory in which it keeps such volumes, and from which it deletes them. */
  directoryAnnotation: "keelson.dev/local-volumes",
  /** On a Node: always "local". The provisioner of release 0.8 makes `hostPath` volumes for a Node without it. */
  typeAnnotation: "keelson.dev/local-volume-type",
  /** On a `local` volume: "true" if its node is to create the directory where it is missing. */
  createAnnotation: "keelson.dev/create-directory",
  /** On a volume: "true" once its directory has existed. A missing directory then means lost data, and is not created again. */
  createdAnnotation: "keelson.dev/directory-created",
  /** On a volume: the name of its node, which selects its volumes by this label. */
  nodeLabel: "keelson.dev/node",
  /** On a volume: the node has not cleaned up its data yet. */
  finalizer: "keelson.dev/local-volume",
  /** Parameter of a StorageClass: "true" keeps the data of its deleted volumes, so that they can be restored. */
  keepParameter: "keepDeletedData",
  /** On a volume: "true" if its node is to keep the data after the volume is deleted. */
  keepAnnotation: "keelson.dev/keep-deleted-data",
  /** On a Node: the names of the deleted volumes whose data it still has, separated by commas. */
  keptAnnotation: "keelson.dev/deleted-volumes",
} as const;
