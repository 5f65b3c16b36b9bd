// What the `keelson` command needs of a machine's backups. No release promises these names.
export { defaultBackupDirectory } from "./default-schedule.ts";
