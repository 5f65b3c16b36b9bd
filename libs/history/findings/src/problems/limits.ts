// How long a condition must last to be a problem, and the bounds of the log.

/** Each outlasts what a healthy cluster does, such as an election, the restart of a process or a join. */
export const holdMs = {
  /** The member's port is closed, or its machine does not answer. */
  absentMember: 3_000,
  /** The member accepts connections, so it may only be busy. */
  stalledMember: 8_000,
  quorum: 5_000,
  /** A member's or the quorum's hold has already passed since it was last seen up, and a second look confirms that. */
  confirmation: 1_000,
  /** A cluster has two voters while its third control plane joins. */
  twoVoters: 300_000,
  stoppedAgent: 8_000,
  /** Its machine's store member is up. After an outage, the member is back some seconds before the kubelet reports. */
  silentKubelet: 15_000,
  /** A node that joins is not ready until its network is. */
  unreadyNode: 60_000,
  /** A lost machine is reported as such by then, and its links need no problem of their own. */
  unreachableNode: 4_000,
  /** The process was stopped or paused by a command. */
  haltedProcess: 3_000,
  unreadyProcess: 30_000,
  apiServers: 30_000,
  /** Backups cannot run without a quorum, and say so for a moment after it is back. */
  backup: 20_000,
  /** A receiver that restarts is no problem. */
  notifications: 60_000,
} as const;

/** A member may have been up for this long after it was last seen so. */
export const probeGapMs = 2_000;

/** A proxy's verdict on another node is about this old when its machine's report has it. */
export const linkReportAgeMs = 4_000;

/** A problem must stay away for this long to be over. Its end is the beginning of that time. */
export const clearMs = 3_000;

/** More problems of one check are folded into one, so that the loss of a whole site does not flood the log or a person. */
export const problemsPerCheckMax = 20;
/** The same for all checks together, whose names come from the machines' reports. */
export const openProblemsMax = 200;
export const endedProblemsMax = 300;
export const endedProblemsKeptMs = 30 * 86_400_000;
export const remedyLinesMax = 12;

/** Failures that begin this close to each other have one cause. */
export const simultaneousMs = 5_000;
/** A problem that begins this soon after an incident of its machine belongs to it. */
export const aftermathMs = 30_000;

/** Alertmanager forgets its alerts when it restarts. */
export const resendMs = 60_000;
/** Ends are sent again for this long, as by Prometheus: a delayed request or a former sender may have brought the alert back. */
export const resolvedResendForMs = 900_000;
/** Alertmanager resolves an alert that is not sent again. A cluster that has died must not look recovered. */
export const alertLifeMs = 86_400_000;
/** Alertmanager tells nobody of an alert that ends within `group_wait`, by default 30 s. One that arrives late stays this long. */
export const lateAlertMs = 45_000;
