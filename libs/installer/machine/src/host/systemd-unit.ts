// The systemd unit of a machine's agent. The distribution package installs it; elsewhere
// `keelson init` and `keelson join` write it.

/** Where the distribution package installs the program and its unit. */
export const packagedFolder = "/usr/lib/keelson";
export const packagedUnit = "/usr/lib/systemd/system/keelson.service";

/** `command`: the argument vector that starts `keelson` on this host. */
export function unitText(command: readonly string[]): string {
  return `[Unit]
Description=Keelson, a machine of a Kubernetes cluster
Wants=network-online.target
# At shutdown, pods are stopped while the network and a runtime of the host still work.
After=network-online.target remote-fs.target containerd.service crio.service
# keelson init and keelson join write it.
ConditionPathExists=/etc/keelson/machine.json
StartLimitIntervalSec=0

[Service]
Type=notify
NotifyAccess=all
ExecStart=${command.map(quoted).join(" ")} machine run
SyslogIdentifier=keelson
CacheDirectory=keelson
Environment=XDG_CACHE_HOME=/var/cache
EnvironmentFile=-/etc/default/keelson
# Containers outlive a restart of the service.
KillMode=process
Delegate=yes
Restart=always
RestartSec=1s
# The agent has its own limits, which allow for a slow machine.
TimeoutStartSec=1h
TimeoutStopSec=10min
WatchdogSec=3min
LimitNOFILE=1048576
LimitCORE=infinity
TasksMax=infinity
OOMScoreAdjust=-900
# Nothing here confines the service: containers would inherit it, and would not see what is mounted later.

[Install]
WantedBy=multi-user.target
`;
}

export const packagedUnitText = unitText(["/usr/bin/keelson"]);

function quoted(word: string): string {
  return /^[\w./:@=-]+$/.test(word) ? word : `"${word.replace(/["\\]/g, "\\$&").replaceAll("%", "%%")}"`;
}
