// Finds what Keelson left on a host, by comparing it with the host before `keelson init`.
import type { Guest } from "./guest.ts";

const recordFile = "/root/host-before";

/** One line for each rule, link, address, route, namespace, mount, cgroup, unit, process and file that a cluster could add. */
const describeHost = `{
  nft --stateless list ruleset | sed 's/^\\s*/nftables: /'
  ip -oneline link | awk '{ print "link:", $2 }'
  ip -oneline -4 address | awk '{ print "address:", $2, $4 }'
  ip route | sed 's/^/route: /'
  ip rule | sed 's/^/rule: /'
  ip netns | sed 's/^/network namespace: /'
  findmnt --raw --noheadings --output TARGET | sed -n '\\,^/run/\\(user\\|credentials\\)/,!s/^/mount: /p'
  find /sys/fs/cgroup -type d \\( -ipath '*kube*' -o -ipath '*keelson*' -o -ipath '*k8s*' \\) -printf 'cgroup: %p\\n'
  systemctl list-units --all --plain --no-legend '*kube*' '*keelson*' 'cri-*' | awk '{ print "unit:", $1 }'
  ps -e -o comm= | sed -n '/keelson\\|nats\\|shim\\|pause\\|httpd\\|inhibit/s/^/process: /p'
  find /etc /opt /run /var/cache /var/lib /var/log -xdev -path /var/lib/dpkg -prune -o -path /var/lib/systemd -prune -o \\
    \\( -iname '*keelson*' -o -iname '*kube*' -o -path '*/cni/*' -o -path '/var/log/pods' -o -path '/var/log/containers' \\) \\
    -printf 'file: %p\\n' -prune
} | sort --unique`;

export async function recordHost(guest: Guest): Promise<void> {
  await guest.run(`${describeHost} >${recordFile}`);
}

/** What the host has now and did not have at `recordHost`. */
export async function leftoversOf(guest: Guest): Promise<readonly string[]> {
  const text = await guest.run(`${describeHost} | comm -13 ${recordFile} -`);
  return text.split("\n").filter((line) => line !== "");
}
