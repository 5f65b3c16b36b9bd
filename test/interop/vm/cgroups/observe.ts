// Reads what a kubelet made of its host: every control file of the pods' cgroups, OOM scores, sysctls and the Node's resources.
import type { Guest } from "../guest.ts";

/** From what was read, such as `kubepods/burstable/pod<limited> memory.max`, to its value. */
export type Observation = Readonly<Record<string, string>>;

type ContainerStatus = { readonly name: string; readonly containerID: string };

export type RunningPod = {
  readonly metadata: { readonly name: string; readonly uid: string };
  readonly status: {
    readonly containerStatuses: readonly ContainerStatus[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
  };
};

/** Counters, and values that are random or that belong to the pods' network links. */
const changingSysctls =
  /^(fs\.(dentry-state|file-nr|inode-(nr|state)|quota)|kernel\.(ns_last_pid|random|pty\.nr|perf_event_max)|net\.)/;

// Control files are those that can be both read and written, apart from statistics that a write resets or subscribes to.
const readHost = `cd /sys/fs/cgroup
find kubepods* -type f -perm -u=rw ! -name cgroup.procs ! -name cgroup.threads ! -name '*.pressure' ! -name '*.peak' -print0 |
  xargs -0 awk '{ name = FILENAME; sub(/\\/[^\\/]*$/, "", name); print name " " substr(FILENAME, length(name) + 2) "\\t" $0 }'
for procs in $(find kubepods* -name cgroup.procs); do
  read -r pid <"$procs" || continue
  echo "\${procs%/*} oom_score_adj\t$(</proc/$pid/oom_score_adj)"
  echo "\${procs%/*} ip_unprivileged_port_start\t$(nsenter --net --target $pid cat /proc/sys/net/ipv4/ip_unprivileged_port_start)"
done
echo "kubelet oom_score_adj\t$(</proc/$(systemctl show --value --property=MainPID kubelet)/oom_score_adj)"`;

export async function readSysctls(guest: Guest): Promise<Observation> {
  const lines = (await guest.run("sysctl --all 2>/dev/null")).trim().split("\n");
  return Object.fromEntries(lines.filter((line) => !changingSysctls.test(line)).map((line) => line.split(" = ")));
}

/** UIDs and container IDs are replaced with names. Of the sysctls, only those that differ from `sysctlsBefore` count. */
export async function observeHost(
  guest: Guest,
  pods: readonly RunningPod[],
  sysctlsBefore: Observation,
): Promise<Observation> {
  const observation: Record<string, string> = {};
  for (const line of withNames(await guest.run(readHost), pods)
    .trim()
    .split("\n")) {
    const [key = "", value = ""] = line.split("\t");
    observation[key] = key in observation ? `${observation[key]}; ${value}` : value;
  }
  for (const [name, value] of Object.entries(await readSysctls(guest)))
    if (value !== sysctlsBefore[name]) observation[`sysctl ${name}`] = value;
  return observation;
}

function withNames(text: string, pods: readonly RunningPod[]): string {
  let named = text;
  for (const { metadata, status } of pods) {
    for (const uid of [metadata.uid, metadata.uid.replaceAll("-", "_")])
      named = named.replaceAll(uid, `<${metadata.name}>`);
    for (const { name, containerID } of [...status.containerStatuses, ...(status.initContainerStatuses ?? [])])
      named = named.replaceAll(containerID.replace("containerd://", ""), `<${name}>`);
  }
  return named.replaceAll(/[0-9a-f]{64}/g, "<sandbox>");
}
