// Generated from proto/ (package v1alpha1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { definitions } from "../external-definitions.ts";

export const EventType = {
  UNSPECIFIED: 0,
  ADDED: 1,
  MODIFIED: 2,
  DELETED: 3,
  INITIAL_SYNC_COMPLETE: 4,
} as const;


export type WatchPodsRequest = {

};
export const WatchPodsRequest = definitions.message<WatchPodsRequest>(".v1alpha1.WatchPodsRequest");

export type WatchPodsEvent = {
  readonly type: number;
  readonly pod: Uint8Array;
};
export const WatchPodsEvent = definitions.message<WatchPodsEvent>(".v1alpha1.WatchPodsEvent");

export type ListPodsRequest = {

};
export const ListPodsRequest = definitions.message<ListPodsRequest>(".v1alpha1.ListPodsRequest");

export type ListPodsResponse = {
  readonly pods: readonly Uint8Array[];
};
export const ListPodsResponse = definitions.message<ListPodsResponse>(".v1alpha1.ListPodsResponse");

export type GetPodRequest = {
  readonly podUid: string;
};
export const GetPodRequest = definitions.message<GetPodRequest>(".v1alpha1.GetPodRequest");

export type GetPodResponse = {
  readonly pod: Uint8Array;
};
export const GetPodResponse = definitions.message<GetPodResponse>(".v1alpha1.GetPodResponse");

export const Pods = {
  WatchPods: definitions.method<WatchPodsRequest, WatchPodsEvent>("/v1alpha1.Pods/WatchPods", { responseStream: true }),
  ListPods: definitions.method<ListPodsRequest, ListPodsResponse>("/v1alpha1.Pods/ListPods"),
  GetPod: definitions.method<GetPodRequest, GetPodResponse>("/v1alpha1.Pods/GetPod"),
};
