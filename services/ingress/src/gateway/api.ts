// The kinds of Gateway API (gateway.networking.k8s.io), with the fields that this controller reads and writes. Fields
// that the CRDs default are optional all the same, since users install the CRDs, in a release of their choice.
import { type LabelSelector, type ObjectMeta, resourceType } from "@keelson/api";

export const gatewayGroup = "gateway.networking.k8s.io";
export const controllerName = "keelson.dev/gateway";

export type Condition = {
  readonly type: string;
  readonly status: "True" | "False" | "Unknown";
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number | undefined;
  readonly lastTransitionTime?: string;
};

export type Reference = {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name: string;
};

type Resource<Spec, Status = never> = {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata: ObjectMeta;
  readonly spec: Spec;
  readonly status?: Status;
};

export type GatewayClassStatus = {
  readonly conditions?: readonly Condition[];
  readonly supportedFeatures?: readonly { readonly name: string }[];
};

export type GatewayClass = Resource<
  { readonly controllerName: string; readonly parametersRef?: Reference },
  GatewayClassStatus
>;

export type RouteKind = { readonly group?: string; readonly kind: string };

export type ListenerSpec = {
  readonly name: string;
  readonly port: number;
  readonly protocol: string;
  readonly hostname?: string;
  readonly tls?: {
    readonly mode?: string;
    readonly certificateRefs?: readonly Reference[];
    readonly options?: Readonly<Record<string, string>>;
  };
  readonly allowedRoutes?: {
    readonly kinds?: readonly RouteKind[];
    readonly namespaces?: { readonly from?: string; readonly selector?: LabelSelector };
  };
};

export type GatewayAddress = { readonly type?: string; readonly value?: string };

export type GatewaySpec = {
  readonly gatewayClassName: string;
  readonly listeners: readonly ListenerSpec[];
  readonly addresses?: readonly GatewayAddress[];
  readonly infrastructure?: {
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly parametersRef?: Reference;
  };
  readonly tls?: { readonly frontend?: object; readonly backend?: object };
  readonly allowedListeners?: { readonly namespaces?: { readonly from?: string } };
  readonly defaultScope?: string;
};

export type ListenerStatus = {
  readonly name: string;
  readonly supportedKinds: readonly RouteKind[];
  readonly attachedRoutes: number;
  readonly conditions: readonly Condition[];
};

export type GatewayStatus = {
  readonly addresses?: readonly GatewayAddress[];
  readonly conditions?: readonly Condition[];
  readonly listeners?: readonly ListenerStatus[];
};

export type Gateway = Resource<GatewaySpec, GatewayStatus>;

export type ParentReference = Reference & { readonly sectionName?: string; readonly port?: number };

export type NamedValue = { readonly name: string; readonly value: string };
export type ValueMatch = NamedValue & { readonly type?: string };

export type HeaderModifier = {
  readonly set?: readonly NamedValue[];
  readonly add?: readonly NamedValue[];
  readonly remove?: readonly string[];
};

export type PathModifier = { readonly replaceFullPath?: string; readonly replacePrefixMatch?: string };
export type UrlRewrite = { readonly hostname?: string; readonly path?: PathModifier };
export type Redirect = UrlRewrite & { readonly scheme?: string; readonly port?: number; readonly statusCode?: number };

export type Cors = {
  readonly allowOrigins?: readonly string[];
  readonly allowMethods?: readonly string[];
  readonly allowHeaders?: readonly string[];
  readonly exposeHeaders?: readonly string[];
  readonly allowCredentials?: boolean;
  readonly maxAge?: number;
};

export type Filter = {
  readonly type: string;
  readonly cors?: Cors;
  readonly requestHeaderModifier?: HeaderModifier;
  readonly responseHeaderModifier?: HeaderModifier;
  readonly requestRedirect?: Redirect;
  readonly urlRewrite?: UrlRewrite;
};

export type BackendReference = Reference & {
  readonly port?: number;
  readonly weight?: number;
  readonly filters?: readonly Filter[];
};

export type MatchSpec = {
  readonly path?: { readonly type?: string; readonly value?: string };
  /** An HTTP method in an HTTPRoute, a gRPC method in a GRPCRoute. */
  readonly method?: string | { readonly type?: string; readonly service?: string; readonly method?: string };
  readonly headers?: readonly ValueMatch[];
  readonly queryParams?: readonly ValueMatch[];
};

export type RuleSpec = {
  readonly name?: string;
  readonly matches?: readonly MatchSpec[];
  readonly filters?: readonly Filter[];
  readonly backendRefs?: readonly BackendReference[];
  readonly timeouts?: { readonly request?: string; readonly backendRequest?: string };
};

export type ParentStatus = {
  readonly parentRef: ParentReference;
  readonly controllerName: string;
  readonly conditions: readonly Condition[];
};

/** An HTTPRoute or a GRPCRoute. */
export type Route = Resource<
  {
    readonly parentRefs?: readonly ParentReference[];
    readonly hostnames?: readonly string[];
    readonly rules?: readonly RuleSpec[];
  },
  { readonly parents?: readonly ParentStatus[] }
>;

export type ReferenceGrant = Resource<{
  readonly from: readonly { readonly group: string; readonly kind: string; readonly namespace: string }[];
  readonly to: readonly { readonly group: string; readonly kind: string; readonly name?: string }[];
}>;

export type BackendTlsPolicy = Resource<{
  readonly targetRefs: readonly (Reference & { readonly sectionName?: string })[];
}>;

export const gatewayClasses = resourceType<GatewayClass>(gatewayGroup, "v1", "gatewayclasses", "GatewayClass", false);
export const gateways = resourceType<Gateway>(gatewayGroup, "v1", "gateways", "Gateway", true);

export const routeKinds = ["HTTPRoute", "GRPCRoute"] as const;
export type RouteKindName = (typeof routeKinds)[number];

export const routeTypes = {
  HTTPRoute: resourceType<Route>(gatewayGroup, "v1", "httproutes", "HTTPRoute", true),
  GRPCRoute: resourceType<Route>(gatewayGroup, "v1", "grpcroutes", "GRPCRoute", true),
} as const;

/** v1beta1 is the version that all releases serve. */
export const referenceGrants = resourceType<ReferenceGrant>(
  gatewayGroup,
  "v1beta1",
  "referencegrants",
  "ReferenceGrant",
  true,
);

export const backendTlsPolicies = resourceType<BackendTlsPolicy>(
  gatewayGroup,
  "v1",
  "backendtlspolicies",
  "BackendTLSPolicy",
  true,
);

/** Why a condition is false. */
export type Problem = { readonly reason: string; readonly message: string };

export function isProblem(value: object): value is Problem {
  return "reason" in value;
}

/** The fields of `object` that are not `known`: experimental ones, and those of later releases. */
export function otherFields(object: object, known: readonly string[]): readonly string[] {
  return Object.keys(object).filter((field) => !known.includes(field));
}
