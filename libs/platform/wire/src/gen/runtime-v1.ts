// Generated from proto/ (package runtime.v1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { definitions } from "../external-definitions.ts";

export type VersionRequest = {
  readonly version: string;
};
export const VersionRequest = definitions.message<VersionRequest>(".runtime.v1.VersionRequest");

export type VersionResponse = {
  readonly version: string;
  readonly runtimeName: string;
  readonly runtimeVersion: string;
  readonly runtimeApiVersion: string;
};
export const VersionResponse = definitions.message<VersionResponse>(".runtime.v1.VersionResponse");

export type StatusRequest = {
  readonly verbose: boolean;
};
export const StatusRequest = definitions.message<StatusRequest>(".runtime.v1.StatusRequest");

export type StatusResponse = {
  readonly status: RuntimeStatus | undefined;
  readonly info: Readonly<Record<string, string>>;
  readonly runtimeHandlers: readonly RuntimeHandler[];
  readonly features: RuntimeFeatures | undefined;
};
export const StatusResponse = definitions.message<StatusResponse>(".runtime.v1.StatusResponse");

export type RuntimeStatus = {
  readonly conditions: readonly RuntimeCondition[];
};
export const RuntimeStatus = definitions.message<RuntimeStatus>(".runtime.v1.RuntimeStatus");

export type RuntimeCondition = {
  readonly type: string;
  readonly status: boolean;
  readonly reason: string;
  readonly message: string;
};
export const RuntimeCondition = definitions.message<RuntimeCondition>(".runtime.v1.RuntimeCondition");

export type RuntimeHandlerFeatures = {
  readonly recursiveReadOnlyMounts: boolean;
  readonly userNamespaces: boolean;
};
export const RuntimeHandlerFeatures = definitions.message<RuntimeHandlerFeatures>(".runtime.v1.RuntimeHandlerFeatures");

export type RuntimeHandler = {
  readonly name: string;
  readonly features: RuntimeHandlerFeatures | undefined;
};
export const RuntimeHandler = definitions.message<RuntimeHandler>(".runtime.v1.RuntimeHandler");

export type RuntimeFeatures = {
  readonly supplementalGroupsPolicy: boolean;
};
export const RuntimeFeatures = definitions.message<RuntimeFeatures>(".runtime.v1.RuntimeFeatures");

export type UpdateRuntimeConfigRequest = {
  readonly runtimeConfig: RuntimeConfig | undefined;
};
export const UpdateRuntimeConfigRequest = definitions.message<UpdateRuntimeConfigRequest>(".runtime.v1.UpdateRuntimeConfigRequest");

export type UpdateRuntimeConfigResponse = {

};
export const UpdateRuntimeConfigResponse = definitions.message<UpdateRuntimeConfigResponse>(".runtime.v1.UpdateRuntimeConfigResponse");

export type RuntimeConfig = {
  readonly networkConfig: NetworkConfig | undefined;
};
export const RuntimeConfig = definitions.message<RuntimeConfig>(".runtime.v1.RuntimeConfig");

export type NetworkConfig = {
  readonly podCidr: string;
};
export const NetworkConfig = definitions.message<NetworkConfig>(".runtime.v1.NetworkConfig");

export type RuntimeConfigRequest = {

};
export const RuntimeConfigRequest = definitions.message<RuntimeConfigRequest>(".runtime.v1.RuntimeConfigRequest");

export type RuntimeConfigResponse = {
  readonly linux: LinuxRuntimeConfiguration | undefined;
};
export const RuntimeConfigResponse = definitions.message<RuntimeConfigResponse>(".runtime.v1.RuntimeConfigResponse");

export type LinuxRuntimeConfiguration = {
  readonly cgroupDriver: number;
};
export const LinuxRuntimeConfiguration = definitions.message<LinuxRuntimeConfiguration>(".runtime.v1.LinuxRuntimeConfiguration");

export const CgroupDriver = {
  SYSTEMD: 0,
  CGROUPFS: 1,
} as const;


export const Protocol = {
  TCP: 0,
  UDP: 1,
  SCTP: 2,
} as const;


export const NamespaceMode = {
  POD: 0,
  CONTAINER: 1,
  NODE: 2,
  TARGET: 3,
} as const;


export const SupplementalGroupsPolicy = {
  Merge: 0,
  Strict: 1,
} as const;


export type Int64Value = {
  readonly value: bigint;
};
export const Int64Value = definitions.message<Int64Value>(".runtime.v1.Int64Value");

export type UInt64Value = {
  readonly value: bigint;
};
export const UInt64Value = definitions.message<UInt64Value>(".runtime.v1.UInt64Value");

export type KeyValue = {
  readonly key: string;
  readonly value: string;
};
export const KeyValue = definitions.message<KeyValue>(".runtime.v1.KeyValue");

export type IDMapping = {
  readonly hostId: number;
  readonly containerId: number;
  readonly length: number;
};
export const IDMapping = definitions.message<IDMapping>(".runtime.v1.IDMapping");

export type UserNamespace = {
  readonly mode: number;
  readonly uids: readonly IDMapping[];
  readonly gids: readonly IDMapping[];
};
export const UserNamespace = definitions.message<UserNamespace>(".runtime.v1.UserNamespace");

export type NamespaceOption = {
  readonly network: number;
  readonly pid: number;
  readonly ipc: number;
  readonly targetId: string;
  readonly usernsOptions: UserNamespace | undefined;
};
export const NamespaceOption = definitions.message<NamespaceOption>(".runtime.v1.NamespaceOption");

export type SELinuxOption = {
  readonly user: string;
  readonly role: string;
  readonly type: string;
  readonly level: string;
};
export const SELinuxOption = definitions.message<SELinuxOption>(".runtime.v1.SELinuxOption");

export const ProfileType = {
  RuntimeDefault: 0,
  Unconfined: 1,
  Localhost: 2,
} as const;


export type SecurityProfile = {
  readonly profileType: number;
  readonly localhostRef: string;
};
export const SecurityProfile = definitions.message<SecurityProfile>(".runtime.v1.SecurityProfile");

export type Capability = {
  readonly addCapabilities: readonly string[];
  readonly dropCapabilities: readonly string[];
  readonly addAmbientCapabilities: readonly string[];
};
export const Capability = definitions.message<Capability>(".runtime.v1.Capability");

export type HugepageLimit = {
  readonly pageSize: string;
  readonly limit: bigint;
};
export const HugepageLimit = definitions.message<HugepageLimit>(".runtime.v1.HugepageLimit");

export type LinuxContainerResources = {
  readonly cpuPeriod: number;
  readonly cpuQuota: number;
  readonly cpuShares: number;
  readonly memoryLimitInBytes: number;
  readonly oomScoreAdj: number;
  readonly cpusetCpus: string;
  readonly cpusetMems: string;
  readonly hugepageLimits: readonly HugepageLimit[];
  readonly unified: Readonly<Record<string, string>>;
  readonly memorySwapLimitInBytes: number;
};
export const LinuxContainerResources = definitions.message<LinuxContainerResources>(".runtime.v1.LinuxContainerResources");

export type PodSandboxMetadata = {
  readonly name: string;
  readonly uid: string;
  readonly namespace: string;
  readonly attempt: number;
};
export const PodSandboxMetadata = definitions.message<PodSandboxMetadata>(".runtime.v1.PodSandboxMetadata");

export type DNSConfig = {
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  readonly options: readonly string[];
};
export const DNSConfig = definitions.message<DNSConfig>(".runtime.v1.DNSConfig");

export type PortMapping = {
  readonly protocol: number;
  readonly containerPort: number;
  readonly hostPort: number;
  readonly hostIp: string;
};
export const PortMapping = definitions.message<PortMapping>(".runtime.v1.PortMapping");

export type LinuxSandboxSecurityContext = {
  readonly namespaceOptions: NamespaceOption | undefined;
  readonly selinuxOptions: SELinuxOption | undefined;
  readonly runAsUser: Int64Value | undefined;
  readonly readonlyRootfs: boolean;
  readonly supplementalGroups: readonly number[];
  readonly privileged: boolean;
  readonly seccompProfilePath: string;
  readonly runAsGroup: Int64Value | undefined;
  readonly seccomp: SecurityProfile | undefined;
  readonly apparmor: SecurityProfile | undefined;
  readonly supplementalGroupsPolicy: number;
};
export const LinuxSandboxSecurityContext = definitions.message<LinuxSandboxSecurityContext>(".runtime.v1.LinuxSandboxSecurityContext");

export type LinuxPodSandboxConfig = {
  readonly cgroupParent: string;
  readonly securityContext: LinuxSandboxSecurityContext | undefined;
  readonly sysctls: Readonly<Record<string, string>>;
  readonly overhead: LinuxContainerResources | undefined;
  readonly resources: LinuxContainerResources | undefined;
};
export const LinuxPodSandboxConfig = definitions.message<LinuxPodSandboxConfig>(".runtime.v1.LinuxPodSandboxConfig");

export type PodSandboxConfig = {
  readonly metadata: PodSandboxMetadata | undefined;
  readonly hostname: string;
  readonly logDirectory: string;
  readonly dnsConfig: DNSConfig | undefined;
  readonly portMappings: readonly PortMapping[];
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly linux: LinuxPodSandboxConfig | undefined;
};
export const PodSandboxConfig = definitions.message<PodSandboxConfig>(".runtime.v1.PodSandboxConfig");

export type RunPodSandboxRequest = {
  readonly config: PodSandboxConfig | undefined;
  readonly runtimeHandler: string;
};
export const RunPodSandboxRequest = definitions.message<RunPodSandboxRequest>(".runtime.v1.RunPodSandboxRequest");

export type RunPodSandboxResponse = {
  readonly podSandboxId: string;
};
export const RunPodSandboxResponse = definitions.message<RunPodSandboxResponse>(".runtime.v1.RunPodSandboxResponse");

export type StopPodSandboxRequest = {
  readonly podSandboxId: string;
};
export const StopPodSandboxRequest = definitions.message<StopPodSandboxRequest>(".runtime.v1.StopPodSandboxRequest");

export type StopPodSandboxResponse = {

};
export const StopPodSandboxResponse = definitions.message<StopPodSandboxResponse>(".runtime.v1.StopPodSandboxResponse");

export type RemovePodSandboxRequest = {
  readonly podSandboxId: string;
};
export const RemovePodSandboxRequest = definitions.message<RemovePodSandboxRequest>(".runtime.v1.RemovePodSandboxRequest");

export type RemovePodSandboxResponse = {

};
export const RemovePodSandboxResponse = definitions.message<RemovePodSandboxResponse>(".runtime.v1.RemovePodSandboxResponse");

export const PodSandboxState = {
  SANDBOX_READY: 0,
  SANDBOX_NOTREADY: 1,
} as const;


export type PodIP = {
  readonly ip: string;
};
export const PodIP = definitions.message<PodIP>(".runtime.v1.PodIP");

export type PodSandboxNetworkStatus = {
  readonly ip: string;
  readonly additionalIps: readonly PodIP[];
};
export const PodSandboxNetworkStatus = definitions.message<PodSandboxNetworkStatus>(".runtime.v1.PodSandboxNetworkStatus");

export type Namespace = {
  readonly options: NamespaceOption | undefined;
};
export const Namespace = definitions.message<Namespace>(".runtime.v1.Namespace");

export type LinuxPodSandboxStatus = {
  readonly namespaces: Namespace | undefined;
};
export const LinuxPodSandboxStatus = definitions.message<LinuxPodSandboxStatus>(".runtime.v1.LinuxPodSandboxStatus");

export type PodSandboxStatusRequest = {
  readonly podSandboxId: string;
  readonly verbose: boolean;
};
export const PodSandboxStatusRequest = definitions.message<PodSandboxStatusRequest>(".runtime.v1.PodSandboxStatusRequest");

export type PodSandboxStatus = {
  readonly id: string;
  readonly metadata: PodSandboxMetadata | undefined;
  readonly state: number;
  readonly createdAt: bigint;
  readonly network: PodSandboxNetworkStatus | undefined;
  readonly linux: LinuxPodSandboxStatus | undefined;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly runtimeHandler: string;
};
export const PodSandboxStatus = definitions.message<PodSandboxStatus>(".runtime.v1.PodSandboxStatus");

export type PodSandboxStatusResponse = {
  readonly status: PodSandboxStatus | undefined;
  readonly info: Readonly<Record<string, string>>;
  readonly containersStatuses: readonly ContainerStatus[];
  readonly timestamp: bigint;
};
export const PodSandboxStatusResponse = definitions.message<PodSandboxStatusResponse>(".runtime.v1.PodSandboxStatusResponse");

export type PodSandboxStateValue = {
  readonly state: number;
};
export const PodSandboxStateValue = definitions.message<PodSandboxStateValue>(".runtime.v1.PodSandboxStateValue");

export type PodSandboxFilter = {
  readonly id: string;
  readonly state: PodSandboxStateValue | undefined;
  readonly labelSelector: Readonly<Record<string, string>>;
};
export const PodSandboxFilter = definitions.message<PodSandboxFilter>(".runtime.v1.PodSandboxFilter");

export type ListPodSandboxRequest = {
  readonly filter: PodSandboxFilter | undefined;
};
export const ListPodSandboxRequest = definitions.message<ListPodSandboxRequest>(".runtime.v1.ListPodSandboxRequest");

export type PodSandbox = {
  readonly id: string;
  readonly metadata: PodSandboxMetadata | undefined;
  readonly state: number;
  readonly createdAt: bigint;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly runtimeHandler: string;
};
export const PodSandbox = definitions.message<PodSandbox>(".runtime.v1.PodSandbox");

export type ListPodSandboxResponse = {
  readonly items: readonly PodSandbox[];
};
export const ListPodSandboxResponse = definitions.message<ListPodSandboxResponse>(".runtime.v1.ListPodSandboxResponse");

export type ContainerMetadata = {
  readonly name: string;
  readonly attempt: number;
};
export const ContainerMetadata = definitions.message<ContainerMetadata>(".runtime.v1.ContainerMetadata");

export const MountPropagation = {
  PROPAGATION_PRIVATE: 0,
  PROPAGATION_HOST_TO_CONTAINER: 1,
  PROPAGATION_BIDIRECTIONAL: 2,
} as const;


export type Mount = {
  readonly containerPath: string;
  readonly hostPath: string;
  readonly readonly: boolean;
  readonly selinuxRelabel: boolean;
  readonly propagation: number;
  readonly uidMappings: readonly IDMapping[];
  readonly gidMappings: readonly IDMapping[];
  readonly recursiveReadOnly: boolean;
  readonly image: ImageSpec | undefined;
  readonly imageSubPath: string;
};
export const Mount = definitions.message<Mount>(".runtime.v1.Mount");

export type Device = {
  readonly containerPath: string;
  readonly hostPath: string;
  readonly permissions: string;
};
export const Device = definitions.message<Device>(".runtime.v1.Device");

export type CDIDevice = {
  readonly name: string;
};
export const CDIDevice = definitions.message<CDIDevice>(".runtime.v1.CDIDevice");

export type LinuxContainerSecurityContext = {
  readonly capabilities: Capability | undefined;
  readonly privileged: boolean;
  readonly namespaceOptions: NamespaceOption | undefined;
  readonly selinuxOptions: SELinuxOption | undefined;
  readonly runAsUser: Int64Value | undefined;
  readonly runAsUsername: string;
  readonly readonlyRootfs: boolean;
  readonly supplementalGroups: readonly number[];
  readonly apparmorProfile: string;
  readonly seccompProfilePath: string;
  readonly noNewPrivs: boolean;
  readonly runAsGroup: Int64Value | undefined;
  readonly maskedPaths: readonly string[];
  readonly readonlyPaths: readonly string[];
  readonly seccomp: SecurityProfile | undefined;
  readonly apparmor: SecurityProfile | undefined;
  readonly supplementalGroupsPolicy: number;
};
export const LinuxContainerSecurityContext = definitions.message<LinuxContainerSecurityContext>(".runtime.v1.LinuxContainerSecurityContext");

export type LinuxContainerConfig = {
  readonly resources: LinuxContainerResources | undefined;
  readonly securityContext: LinuxContainerSecurityContext | undefined;
};
export const LinuxContainerConfig = definitions.message<LinuxContainerConfig>(".runtime.v1.LinuxContainerConfig");

export type ContainerConfig = {
  readonly metadata: ContainerMetadata | undefined;
  readonly image: ImageSpec | undefined;
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly workingDir: string;
  readonly envs: readonly KeyValue[];
  readonly mounts: readonly Mount[];
  readonly devices: readonly Device[];
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly logPath: string;
  readonly stdin: boolean;
  readonly stdinOnce: boolean;
  readonly tty: boolean;
  readonly linux: LinuxContainerConfig | undefined;
  readonly CDIDevices: readonly CDIDevice[];
};
export const ContainerConfig = definitions.message<ContainerConfig>(".runtime.v1.ContainerConfig");

export type CreateContainerRequest = {
  readonly podSandboxId: string;
  readonly config: ContainerConfig | undefined;
  readonly sandboxConfig: PodSandboxConfig | undefined;
};
export const CreateContainerRequest = definitions.message<CreateContainerRequest>(".runtime.v1.CreateContainerRequest");

export type CreateContainerResponse = {
  readonly containerId: string;
};
export const CreateContainerResponse = definitions.message<CreateContainerResponse>(".runtime.v1.CreateContainerResponse");

export type StartContainerRequest = {
  readonly containerId: string;
};
export const StartContainerRequest = definitions.message<StartContainerRequest>(".runtime.v1.StartContainerRequest");

export type StartContainerResponse = {

};
export const StartContainerResponse = definitions.message<StartContainerResponse>(".runtime.v1.StartContainerResponse");

export type StopContainerRequest = {
  readonly containerId: string;
  readonly timeout: number;
};
export const StopContainerRequest = definitions.message<StopContainerRequest>(".runtime.v1.StopContainerRequest");

export type StopContainerResponse = {

};
export const StopContainerResponse = definitions.message<StopContainerResponse>(".runtime.v1.StopContainerResponse");

export type RemoveContainerRequest = {
  readonly containerId: string;
};
export const RemoveContainerRequest = definitions.message<RemoveContainerRequest>(".runtime.v1.RemoveContainerRequest");

export type RemoveContainerResponse = {

};
export const RemoveContainerResponse = definitions.message<RemoveContainerResponse>(".runtime.v1.RemoveContainerResponse");

export const ContainerState = {
  CONTAINER_CREATED: 0,
  CONTAINER_RUNNING: 1,
  CONTAINER_EXITED: 2,
  CONTAINER_UNKNOWN: 3,
} as const;


export type ContainerStateValue = {
  readonly state: number;
};
export const ContainerStateValue = definitions.message<ContainerStateValue>(".runtime.v1.ContainerStateValue");

export type ContainerFilter = {
  readonly id: string;
  readonly state: ContainerStateValue | undefined;
  readonly podSandboxId: string;
  readonly labelSelector: Readonly<Record<string, string>>;
};
export const ContainerFilter = definitions.message<ContainerFilter>(".runtime.v1.ContainerFilter");

export type ListContainersRequest = {
  readonly filter: ContainerFilter | undefined;
};
export const ListContainersRequest = definitions.message<ListContainersRequest>(".runtime.v1.ListContainersRequest");

export type Container = {
  readonly id: string;
  readonly podSandboxId: string;
  readonly metadata: ContainerMetadata | undefined;
  readonly image: ImageSpec | undefined;
  readonly imageRef: string;
  readonly state: number;
  readonly createdAt: bigint;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly imageId: string;
};
export const Container = definitions.message<Container>(".runtime.v1.Container");

export type ListContainersResponse = {
  readonly containers: readonly Container[];
};
export const ListContainersResponse = definitions.message<ListContainersResponse>(".runtime.v1.ListContainersResponse");

export type ContainerStatusRequest = {
  readonly containerId: string;
  readonly verbose: boolean;
};
export const ContainerStatusRequest = definitions.message<ContainerStatusRequest>(".runtime.v1.ContainerStatusRequest");

export type ContainerResources = {
  readonly linux: LinuxContainerResources | undefined;
};
export const ContainerResources = definitions.message<ContainerResources>(".runtime.v1.ContainerResources");

export type LinuxContainerUser = {
  readonly uid: number;
  readonly gid: number;
  readonly supplementalGroups: readonly number[];
};
export const LinuxContainerUser = definitions.message<LinuxContainerUser>(".runtime.v1.LinuxContainerUser");

export type ContainerUser = {
  readonly linux: LinuxContainerUser | undefined;
};
export const ContainerUser = definitions.message<ContainerUser>(".runtime.v1.ContainerUser");

export type ContainerStatus = {
  readonly id: string;
  readonly metadata: ContainerMetadata | undefined;
  readonly state: number;
  readonly createdAt: bigint;
  readonly startedAt: bigint;
  readonly finishedAt: bigint;
  readonly exitCode: number;
  readonly image: ImageSpec | undefined;
  readonly imageRef: string;
  readonly reason: string;
  readonly message: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly mounts: readonly Mount[];
  readonly logPath: string;
  readonly resources: ContainerResources | undefined;
  readonly imageId: string;
  readonly user: ContainerUser | undefined;
};
export const ContainerStatus = definitions.message<ContainerStatus>(".runtime.v1.ContainerStatus");

export type ContainerStatusResponse = {
  readonly status: ContainerStatus | undefined;
  readonly info: Readonly<Record<string, string>>;
};
export const ContainerStatusResponse = definitions.message<ContainerStatusResponse>(".runtime.v1.ContainerStatusResponse");

export type UpdateContainerResourcesRequest = {
  readonly containerId: string;
  readonly linux: LinuxContainerResources | undefined;
  readonly annotations: Readonly<Record<string, string>>;
};
export const UpdateContainerResourcesRequest = definitions.message<UpdateContainerResourcesRequest>(".runtime.v1.UpdateContainerResourcesRequest");

export type UpdateContainerResourcesResponse = {

};
export const UpdateContainerResourcesResponse = definitions.message<UpdateContainerResourcesResponse>(".runtime.v1.UpdateContainerResourcesResponse");

export type UpdatePodSandboxResourcesRequest = {
  readonly podSandboxId: string;
  readonly overhead: LinuxContainerResources | undefined;
  readonly resources: LinuxContainerResources | undefined;
};
export const UpdatePodSandboxResourcesRequest = definitions.message<UpdatePodSandboxResourcesRequest>(".runtime.v1.UpdatePodSandboxResourcesRequest");

export type UpdatePodSandboxResourcesResponse = {

};
export const UpdatePodSandboxResourcesResponse = definitions.message<UpdatePodSandboxResourcesResponse>(".runtime.v1.UpdatePodSandboxResourcesResponse");

export type ReopenContainerLogRequest = {
  readonly containerId: string;
};
export const ReopenContainerLogRequest = definitions.message<ReopenContainerLogRequest>(".runtime.v1.ReopenContainerLogRequest");

export type ReopenContainerLogResponse = {

};
export const ReopenContainerLogResponse = definitions.message<ReopenContainerLogResponse>(".runtime.v1.ReopenContainerLogResponse");

export type CheckpointContainerRequest = {
  readonly containerId: string;
  readonly location: string;
  readonly timeout: number;
};
export const CheckpointContainerRequest = definitions.message<CheckpointContainerRequest>(".runtime.v1.CheckpointContainerRequest");

export type CheckpointContainerResponse = {

};
export const CheckpointContainerResponse = definitions.message<CheckpointContainerResponse>(".runtime.v1.CheckpointContainerResponse");

export const ContainerEventType = {
  CONTAINER_CREATED_EVENT: 0,
  CONTAINER_STARTED_EVENT: 1,
  CONTAINER_STOPPED_EVENT: 2,
  CONTAINER_DELETED_EVENT: 3,
} as const;


export type GetEventsRequest = {

};
export const GetEventsRequest = definitions.message<GetEventsRequest>(".runtime.v1.GetEventsRequest");

export type ContainerEventResponse = {
  readonly containerId: string;
  readonly containerEventType: number;
  readonly createdAt: bigint;
  readonly podSandboxStatus: PodSandboxStatus | undefined;
  readonly containersStatuses: readonly ContainerStatus[];
};
export const ContainerEventResponse = definitions.message<ContainerEventResponse>(".runtime.v1.ContainerEventResponse");

export type ExecSyncRequest = {
  readonly containerId: string;
  readonly cmd: readonly string[];
  readonly timeout: number;
};
export const ExecSyncRequest = definitions.message<ExecSyncRequest>(".runtime.v1.ExecSyncRequest");

export type ExecSyncResponse = {
  readonly stdout: Uint8Array;
  readonly stderr: Uint8Array;
  readonly exitCode: number;
};
export const ExecSyncResponse = definitions.message<ExecSyncResponse>(".runtime.v1.ExecSyncResponse");

export type ExecRequest = {
  readonly containerId: string;
  readonly cmd: readonly string[];
  readonly tty: boolean;
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
};
export const ExecRequest = definitions.message<ExecRequest>(".runtime.v1.ExecRequest");

export type ExecResponse = {
  readonly url: string;
};
export const ExecResponse = definitions.message<ExecResponse>(".runtime.v1.ExecResponse");

export type AttachRequest = {
  readonly containerId: string;
  readonly stdin: boolean;
  readonly tty: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
};
export const AttachRequest = definitions.message<AttachRequest>(".runtime.v1.AttachRequest");

export type AttachResponse = {
  readonly url: string;
};
export const AttachResponse = definitions.message<AttachResponse>(".runtime.v1.AttachResponse");

export type PortForwardRequest = {
  readonly podSandboxId: string;
  readonly port: readonly number[];
};
export const PortForwardRequest = definitions.message<PortForwardRequest>(".runtime.v1.PortForwardRequest");

export type PortForwardResponse = {
  readonly url: string;
};
export const PortForwardResponse = definitions.message<PortForwardResponse>(".runtime.v1.PortForwardResponse");

export type ImageSpec = {
  readonly image: string;
  readonly annotations: Readonly<Record<string, string>>;
  readonly userSpecifiedImage: string;
  readonly runtimeHandler: string;
};
export const ImageSpec = definitions.message<ImageSpec>(".runtime.v1.ImageSpec");

export type ImageFilter = {
  readonly image: ImageSpec | undefined;
};
export const ImageFilter = definitions.message<ImageFilter>(".runtime.v1.ImageFilter");

export type ListImagesRequest = {
  readonly filter: ImageFilter | undefined;
};
export const ListImagesRequest = definitions.message<ListImagesRequest>(".runtime.v1.ListImagesRequest");

export type Image = {
  readonly id: string;
  readonly repoTags: readonly string[];
  readonly repoDigests: readonly string[];
  readonly size: number;
  readonly uid: Int64Value | undefined;
  readonly username: string;
  readonly spec: ImageSpec | undefined;
  readonly pinned: boolean;
};
export const Image = definitions.message<Image>(".runtime.v1.Image");

export type ListImagesResponse = {
  readonly images: readonly Image[];
};
export const ListImagesResponse = definitions.message<ListImagesResponse>(".runtime.v1.ListImagesResponse");

export type ImageStatusRequest = {
  readonly image: ImageSpec | undefined;
  readonly verbose: boolean;
};
export const ImageStatusRequest = definitions.message<ImageStatusRequest>(".runtime.v1.ImageStatusRequest");

export type ImageStatusResponse = {
  readonly image: Image | undefined;
  readonly info: Readonly<Record<string, string>>;
};
export const ImageStatusResponse = definitions.message<ImageStatusResponse>(".runtime.v1.ImageStatusResponse");

export type AuthConfig = {
  readonly username: string;
  readonly password: string;
  readonly auth: string;
  readonly serverAddress: string;
  readonly identityToken: string;
  readonly registryToken: string;
};
export const AuthConfig = definitions.message<AuthConfig>(".runtime.v1.AuthConfig");

export type PullImageRequest = {
  readonly image: ImageSpec | undefined;
  readonly auth: AuthConfig | undefined;
  readonly sandboxConfig: PodSandboxConfig | undefined;
};
export const PullImageRequest = definitions.message<PullImageRequest>(".runtime.v1.PullImageRequest");

export type PullImageResponse = {
  readonly imageRef: string;
};
export const PullImageResponse = definitions.message<PullImageResponse>(".runtime.v1.PullImageResponse");

export type RemoveImageRequest = {
  readonly image: ImageSpec | undefined;
};
export const RemoveImageRequest = definitions.message<RemoveImageRequest>(".runtime.v1.RemoveImageRequest");

export type RemoveImageResponse = {

};
export const RemoveImageResponse = definitions.message<RemoveImageResponse>(".runtime.v1.RemoveImageResponse");

export type ImageFsInfoRequest = {

};
export const ImageFsInfoRequest = definitions.message<ImageFsInfoRequest>(".runtime.v1.ImageFsInfoRequest");

export type ImageFsInfoResponse = {
  readonly imageFilesystems: readonly FilesystemUsage[];
  readonly containerFilesystems: readonly FilesystemUsage[];
};
export const ImageFsInfoResponse = definitions.message<ImageFsInfoResponse>(".runtime.v1.ImageFsInfoResponse");

export type FilesystemIdentifier = {
  readonly mountpoint: string;
};
export const FilesystemIdentifier = definitions.message<FilesystemIdentifier>(".runtime.v1.FilesystemIdentifier");

export type FilesystemUsage = {
  readonly timestamp: bigint;
  readonly fsId: FilesystemIdentifier | undefined;
  readonly usedBytes: UInt64Value | undefined;
  readonly inodesUsed: UInt64Value | undefined;
};
export const FilesystemUsage = definitions.message<FilesystemUsage>(".runtime.v1.FilesystemUsage");

export type CpuUsage = {
  readonly timestamp: bigint;
  readonly usageCoreNanoSeconds: UInt64Value | undefined;
  readonly usageNanoCores: UInt64Value | undefined;
};
export const CpuUsage = definitions.message<CpuUsage>(".runtime.v1.CpuUsage");

export type MemoryUsage = {
  readonly timestamp: bigint;
  readonly workingSetBytes: UInt64Value | undefined;
  readonly availableBytes: UInt64Value | undefined;
  readonly usageBytes: UInt64Value | undefined;
  readonly rssBytes: UInt64Value | undefined;
  readonly pageFaults: UInt64Value | undefined;
  readonly majorPageFaults: UInt64Value | undefined;
};
export const MemoryUsage = definitions.message<MemoryUsage>(".runtime.v1.MemoryUsage");

export type SwapUsage = {
  readonly timestamp: bigint;
  readonly swapAvailableBytes: UInt64Value | undefined;
  readonly swapUsageBytes: UInt64Value | undefined;
};
export const SwapUsage = definitions.message<SwapUsage>(".runtime.v1.SwapUsage");

export type ContainerAttributes = {
  readonly id: string;
  readonly metadata: ContainerMetadata | undefined;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
};
export const ContainerAttributes = definitions.message<ContainerAttributes>(".runtime.v1.ContainerAttributes");

export type ContainerStats = {
  readonly attributes: ContainerAttributes | undefined;
  readonly cpu: CpuUsage | undefined;
  readonly memory: MemoryUsage | undefined;
  readonly writableLayer: FilesystemUsage | undefined;
  readonly swap: SwapUsage | undefined;
};
export const ContainerStats = definitions.message<ContainerStats>(".runtime.v1.ContainerStats");

export type ContainerStatsRequest = {
  readonly containerId: string;
};
export const ContainerStatsRequest = definitions.message<ContainerStatsRequest>(".runtime.v1.ContainerStatsRequest");

export type ContainerStatsResponse = {
  readonly stats: ContainerStats | undefined;
};
export const ContainerStatsResponse = definitions.message<ContainerStatsResponse>(".runtime.v1.ContainerStatsResponse");

export type ContainerStatsFilter = {
  readonly id: string;
  readonly podSandboxId: string;
  readonly labelSelector: Readonly<Record<string, string>>;
};
export const ContainerStatsFilter = definitions.message<ContainerStatsFilter>(".runtime.v1.ContainerStatsFilter");

export type ListContainerStatsRequest = {
  readonly filter: ContainerStatsFilter | undefined;
};
export const ListContainerStatsRequest = definitions.message<ListContainerStatsRequest>(".runtime.v1.ListContainerStatsRequest");

export type ListContainerStatsResponse = {
  readonly stats: readonly ContainerStats[];
};
export const ListContainerStatsResponse = definitions.message<ListContainerStatsResponse>(".runtime.v1.ListContainerStatsResponse");

export type NetworkInterfaceUsage = {
  readonly name: string;
  readonly rxBytes: UInt64Value | undefined;
  readonly rxErrors: UInt64Value | undefined;
  readonly txBytes: UInt64Value | undefined;
  readonly txErrors: UInt64Value | undefined;
};
export const NetworkInterfaceUsage = definitions.message<NetworkInterfaceUsage>(".runtime.v1.NetworkInterfaceUsage");

export type NetworkUsage = {
  readonly timestamp: bigint;
  readonly defaultInterface: NetworkInterfaceUsage | undefined;
  readonly interfaces: readonly NetworkInterfaceUsage[];
};
export const NetworkUsage = definitions.message<NetworkUsage>(".runtime.v1.NetworkUsage");

export type ProcessUsage = {
  readonly timestamp: bigint;
  readonly processCount: UInt64Value | undefined;
};
export const ProcessUsage = definitions.message<ProcessUsage>(".runtime.v1.ProcessUsage");

export type LinuxPodSandboxStats = {
  readonly cpu: CpuUsage | undefined;
  readonly memory: MemoryUsage | undefined;
  readonly network: NetworkUsage | undefined;
  readonly process: ProcessUsage | undefined;
  readonly containers: readonly ContainerStats[];
};
export const LinuxPodSandboxStats = definitions.message<LinuxPodSandboxStats>(".runtime.v1.LinuxPodSandboxStats");

export type PodSandboxAttributes = {
  readonly id: string;
  readonly metadata: PodSandboxMetadata | undefined;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
};
export const PodSandboxAttributes = definitions.message<PodSandboxAttributes>(".runtime.v1.PodSandboxAttributes");

export type PodSandboxStats = {
  readonly attributes: PodSandboxAttributes | undefined;
  readonly linux: LinuxPodSandboxStats | undefined;
};
export const PodSandboxStats = definitions.message<PodSandboxStats>(".runtime.v1.PodSandboxStats");

export type PodSandboxStatsRequest = {
  readonly podSandboxId: string;
};
export const PodSandboxStatsRequest = definitions.message<PodSandboxStatsRequest>(".runtime.v1.PodSandboxStatsRequest");

export type PodSandboxStatsResponse = {
  readonly stats: PodSandboxStats | undefined;
};
export const PodSandboxStatsResponse = definitions.message<PodSandboxStatsResponse>(".runtime.v1.PodSandboxStatsResponse");

export type PodSandboxStatsFilter = {
  readonly id: string;
  readonly labelSelector: Readonly<Record<string, string>>;
};
export const PodSandboxStatsFilter = definitions.message<PodSandboxStatsFilter>(".runtime.v1.PodSandboxStatsFilter");

export type ListPodSandboxStatsRequest = {
  readonly filter: PodSandboxStatsFilter | undefined;
};
export const ListPodSandboxStatsRequest = definitions.message<ListPodSandboxStatsRequest>(".runtime.v1.ListPodSandboxStatsRequest");

export type ListPodSandboxStatsResponse = {
  readonly stats: readonly PodSandboxStats[];
};
export const ListPodSandboxStatsResponse = definitions.message<ListPodSandboxStatsResponse>(".runtime.v1.ListPodSandboxStatsResponse");

export const MetricType = {
  COUNTER: 0,
  GAUGE: 1,
} as const;


export type MetricDescriptor = {
  readonly name: string;
  readonly help: string;
  readonly labelKeys: readonly string[];
};
export const MetricDescriptor = definitions.message<MetricDescriptor>(".runtime.v1.MetricDescriptor");

export type Metric = {
  readonly name: string;
  readonly timestamp: bigint;
  readonly metricType: number;
  readonly labelValues: readonly string[];
  readonly value: UInt64Value | undefined;
};
export const Metric = definitions.message<Metric>(".runtime.v1.Metric");

export type ContainerMetrics = {
  readonly containerId: string;
  readonly metrics: readonly Metric[];
};
export const ContainerMetrics = definitions.message<ContainerMetrics>(".runtime.v1.ContainerMetrics");

export type PodSandboxMetrics = {
  readonly podSandboxId: string;
  readonly metrics: readonly Metric[];
  readonly containerMetrics: readonly ContainerMetrics[];
};
export const PodSandboxMetrics = definitions.message<PodSandboxMetrics>(".runtime.v1.PodSandboxMetrics");

export type ListMetricDescriptorsRequest = {

};
export const ListMetricDescriptorsRequest = definitions.message<ListMetricDescriptorsRequest>(".runtime.v1.ListMetricDescriptorsRequest");

export type ListMetricDescriptorsResponse = {
  readonly descriptors: readonly MetricDescriptor[];
};
export const ListMetricDescriptorsResponse = definitions.message<ListMetricDescriptorsResponse>(".runtime.v1.ListMetricDescriptorsResponse");

export type ListPodSandboxMetricsRequest = {

};
export const ListPodSandboxMetricsRequest = definitions.message<ListPodSandboxMetricsRequest>(".runtime.v1.ListPodSandboxMetricsRequest");

export type ListPodSandboxMetricsResponse = {
  readonly podMetrics: readonly PodSandboxMetrics[];
};
export const ListPodSandboxMetricsResponse = definitions.message<ListPodSandboxMetricsResponse>(".runtime.v1.ListPodSandboxMetricsResponse");

export const RuntimeService = {
  Version: definitions.method<VersionRequest, VersionResponse>("/runtime.v1.RuntimeService/Version"),
  Status: definitions.method<StatusRequest, StatusResponse>("/runtime.v1.RuntimeService/Status"),
  UpdateRuntimeConfig: definitions.method<UpdateRuntimeConfigRequest, UpdateRuntimeConfigResponse>("/runtime.v1.RuntimeService/UpdateRuntimeConfig"),
  RuntimeConfig: definitions.method<RuntimeConfigRequest, RuntimeConfigResponse>("/runtime.v1.RuntimeService/RuntimeConfig"),
  RunPodSandbox: definitions.method<RunPodSandboxRequest, RunPodSandboxResponse>("/runtime.v1.RuntimeService/RunPodSandbox"),
  StopPodSandbox: definitions.method<StopPodSandboxRequest, StopPodSandboxResponse>("/runtime.v1.RuntimeService/StopPodSandbox"),
  RemovePodSandbox: definitions.method<RemovePodSandboxRequest, RemovePodSandboxResponse>("/runtime.v1.RuntimeService/RemovePodSandbox"),
  PodSandboxStatus: definitions.method<PodSandboxStatusRequest, PodSandboxStatusResponse>("/runtime.v1.RuntimeService/PodSandboxStatus"),
  ListPodSandbox: definitions.method<ListPodSandboxRequest, ListPodSandboxResponse>("/runtime.v1.RuntimeService/ListPodSandbox"),
  CreateContainer: definitions.method<CreateContainerRequest, CreateContainerResponse>("/runtime.v1.RuntimeService/CreateContainer"),
  StartContainer: definitions.method<StartContainerRequest, StartContainerResponse>("/runtime.v1.RuntimeService/StartContainer"),
  StopContainer: definitions.method<StopContainerRequest, StopContainerResponse>("/runtime.v1.RuntimeService/StopContainer"),
  RemoveContainer: definitions.method<RemoveContainerRequest, RemoveContainerResponse>("/runtime.v1.RuntimeService/RemoveContainer"),
  ListContainers: definitions.method<ListContainersRequest, ListContainersResponse>("/runtime.v1.RuntimeService/ListContainers"),
  ContainerStatus: definitions.method<ContainerStatusRequest, ContainerStatusResponse>("/runtime.v1.RuntimeService/ContainerStatus"),
  UpdateContainerResources: definitions.method<UpdateContainerResourcesRequest, UpdateContainerResourcesResponse>("/runtime.v1.RuntimeService/UpdateContainerResources"),
  UpdatePodSandboxResources: definitions.method<UpdatePodSandboxResourcesRequest, UpdatePodSandboxResourcesResponse>("/runtime.v1.RuntimeService/UpdatePodSandboxResources"),
  ReopenContainerLog: definitions.method<ReopenContainerLogRequest, ReopenContainerLogResponse>("/runtime.v1.RuntimeService/ReopenContainerLog"),
  CheckpointContainer: definitions.method<CheckpointContainerRequest, CheckpointContainerResponse>("/runtime.v1.RuntimeService/CheckpointContainer"),
  GetContainerEvents: definitions.method<GetEventsRequest, ContainerEventResponse>("/runtime.v1.RuntimeService/GetContainerEvents", { responseStream: true }),
  ExecSync: definitions.method<ExecSyncRequest, ExecSyncResponse>("/runtime.v1.RuntimeService/ExecSync"),
  Exec: definitions.method<ExecRequest, ExecResponse>("/runtime.v1.RuntimeService/Exec"),
  Attach: definitions.method<AttachRequest, AttachResponse>("/runtime.v1.RuntimeService/Attach"),
  PortForward: definitions.method<PortForwardRequest, PortForwardResponse>("/runtime.v1.RuntimeService/PortForward"),
  ContainerStats: definitions.method<ContainerStatsRequest, ContainerStatsResponse>("/runtime.v1.RuntimeService/ContainerStats"),
  ListContainerStats: definitions.method<ListContainerStatsRequest, ListContainerStatsResponse>("/runtime.v1.RuntimeService/ListContainerStats"),
  PodSandboxStats: definitions.method<PodSandboxStatsRequest, PodSandboxStatsResponse>("/runtime.v1.RuntimeService/PodSandboxStats"),
  ListPodSandboxStats: definitions.method<ListPodSandboxStatsRequest, ListPodSandboxStatsResponse>("/runtime.v1.RuntimeService/ListPodSandboxStats"),
  ListMetricDescriptors: definitions.method<ListMetricDescriptorsRequest, ListMetricDescriptorsResponse>("/runtime.v1.RuntimeService/ListMetricDescriptors"),
  ListPodSandboxMetrics: definitions.method<ListPodSandboxMetricsRequest, ListPodSandboxMetricsResponse>("/runtime.v1.RuntimeService/ListPodSandboxMetrics"),
};


export const ImageService = {
  ListImages: definitions.method<ListImagesRequest, ListImagesResponse>("/runtime.v1.ImageService/ListImages"),
  ImageStatus: definitions.method<ImageStatusRequest, ImageStatusResponse>("/runtime.v1.ImageService/ImageStatus"),
  PullImage: definitions.method<PullImageRequest, PullImageResponse>("/runtime.v1.ImageService/PullImage"),
  RemoveImage: definitions.method<RemoveImageRequest, RemoveImageResponse>("/runtime.v1.ImageService/RemoveImage"),
  ImageFsInfo: definitions.method<ImageFsInfoRequest, ImageFsInfoResponse>("/runtime.v1.ImageService/ImageFsInfo"),
};
