// `keelson kubeconfig`: user credentials that can be revoked individually.
import { AppError } from "@keelson/base";
import {
  adminConfName,
  createKubeconfig,
  grantAdmins,
  listCredentials,
  loadSettings,
  machineFiles,
  revokeCredential,
  rootFlag,
  withAdmin,
} from "@keelson/machine";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import type { Command } from "../command.ts";
import { table } from "../render.ts";

const createFlags = {
  ...rootFlag,
  ttl: { kind: "duration", default: 30 * 86_400_000, help: "how long the credential is valid" },
  role: {
    kind: "string",
    default: undefined,
    help: "ClusterRole to bind in all namespaces, such as view or edit; required",
  },
} as const satisfies FlagSpec;

const createCommand: Command = {
  name: "kubeconfig create",
  summary: "print a kubeconfig that can be revoked",
  help: `keelson kubeconfig create NAME --role ROLE > FILE: print a kubeconfig for use outside the cluster. Its server is the control-plane
endpoint, or else the floating IP, or else this machine.\n\n${flagsHelp(createFlags)}`,
  flags: createFlags,
  run: async (argv, { out, err }) => {
    const { values, name } = withOneName(createFlags, argv);
    if (values.role === undefined)
      throw new AppError("cli.usage", "--role is required: view, edit, admin, cluster-admin or another ClusterRole");
    const files = machineFiles(values.root);
    const request = { name, role: values.role, ttlMs: values.ttl };
    const { text, credential } = await withAdmin(files, (client) => createKubeconfig(client, files, request));
    out(text);
    err(
      `${name} has the role ${credential.role} until ${credential.expires}; keelson kubeconfig revoke ${name} revokes it\n`,
    );
    return 0;
  },
};

const listCommand: Command = {
  name: "kubeconfig list",
  summary: "list the kubeconfigs that can be revoked",
  help: `keelson kubeconfig list: list the kubeconfigs from keelson kubeconfig create, and each machine's admin.conf.\n\n${flagsHelp(rootFlag)}`,
  flags: rootFlag,
  run: async (argv, { out }) => {
    const parsed = parseFlags(rootFlag, { argv });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    if (parsed.positional.length > 0) throw new AppError("cli.usage", "kubeconfig list takes no name");
    const credentials = await withAdmin(machineFiles(parsed.values.root), listCredentials);
    const rows = credentials.map(({ name, role, expires }) => {
      const isExpired = expires !== undefined && Date.parse(expires) <= Date.now();
      return [name, role, `${expires ?? "renewed automatically"}${isExpired ? " (expired)" : ""}`];
    });
    out(`${table([["NAME", "ROLE", "EXPIRES"], ...rows])}\n`);
    return 0;
  },
};

const revokeCommand: Command = {
  name: "kubeconfig revoke",
  summary: "revoke a kubeconfig",
  help: `keelson kubeconfig revoke NAME: revoke a kubeconfig and all its copies at once. With admin.conf, or admin.conf@MACHINE,
that machine gets a new file.\n\n${flagsHelp(rootFlag)}`,
  flags: rootFlag,
  run: async (argv, { out }) => {
    const { values, name: given } = withOneName(rootFlag, argv);
    if (given.startsWith("super-admin.conf"))
      throw new AppError("cli.usage", "super-admin.conf bypasses RBAC: only keelson certs rotate-ca revokes it");
    const files = machineFiles(values.root);
    const own = adminConfName(loadSettings(files.settings).name);
    const name = given === "admin.conf" ? own : given;
    await withAdmin(files, async (client) => {
      if (!(await revokeCredential(client, name)))
        throw new AppError("cli.usage", `no kubeconfig ${JSON.stringify(name)}: see keelson kubeconfig list`);
      out(`${name} is revoked\n`);
      if (name !== own) return;
      await grantAdmins(client, files);
      out(`${files.kubeconfig("admin")} has a new credential\n`);
    });
    if (name.startsWith("admin.conf"))
      out("A copy from an earlier release is in system:masters: only keelson certs rotate-ca revokes that.\n");
    return 0;
  },
};

export const kubeconfigCommands: readonly Command[] = [createCommand, listCommand, revokeCommand];

function withOneName<const Spec extends FlagSpec>(spec: Spec, argv: readonly string[]) {
  const parsed = parseFlags(spec, { argv });
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  const [name, ...more] = parsed.positional;
  if (name === undefined || more.length > 0) throw new AppError("cli.usage", "specify exactly one name");
  return { values: parsed.values, name };
}
