// What Keelson's pod network says on a Node, for the programs that read it.

/** The reason of the condition NetworkUnavailable=False. Other network plug-ins give their own. */
export const podNetworkReadyReason = "PodNetworkIsUp";
