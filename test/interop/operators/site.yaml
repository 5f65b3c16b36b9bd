# The manifests that the operators here install: a CRD with two versions, RBAC, and webhook configurations.
# PORT and CA_BUNDLE are replaced with those of the replica that serves the webhooks.
apiVersion: v1
kind: Namespace
metadata: { name: site-system }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: site-operator, namespace: site-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: site-operator }
rules:
  - { apiGroups: [web.example.com], resources: [sites], verbs: [get, list, watch, update, patch] }
  - { apiGroups: [web.example.com], resources: [sites/status, sites/finalizers], verbs: [get, update, patch] }
  - { apiGroups: [apps], resources: [deployments], verbs: [get, list, watch, create, update, patch] }
  - { apiGroups: ["", events.k8s.io], resources: [events], verbs: [create, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: site-operator }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: site-operator }
subjects: [{ kind: ServiceAccount, name: site-operator, namespace: site-system }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: site-operator, namespace: site-system }
rules:
  - { apiGroups: [""], resources: [configmaps], verbs: [get, create, update, patch] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: site-operator, namespace: site-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: site-operator }
subjects: [{ kind: ServiceAccount, name: site-operator, namespace: site-system }]
---
# The operators run beside the API server, not in pods.
apiVersion: v1
kind: Service
metadata: { name: site-operator, namespace: site-system }
spec: { type: ExternalName, externalName: localhost, ports: [{ port: PORT }] }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: sites.web.example.com }
spec:
  group: web.example.com
  scope: Namespaced
  names: { plural: sites, singular: site, kind: Site }
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig:
        caBundle: CA_BUNDLE
        service: { namespace: site-system, name: site-operator, port: PORT, path: /convert }
  versions:
    - name: v1alpha1
      served: true
      storage: false
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [image]
              properties: { image: { type: string }, count: { type: integer } }
            status: { type: object, x-kubernetes-preserve-unknown-fields: true }
      subresources: { status: {} }
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [image]
              properties: { image: { type: string }, replicas: { type: integer } }
            status:
              type: object
              properties:
                readyReplicas: { type: integer }
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, lastTransitionTime]
                    properties:
                      type: { type: string }
                      status: { type: string, enum: ["True", "False", Unknown] }
                      reason: { type: string }
                      message: { type: string }
                      observedGeneration: { type: integer }
                      lastTransitionTime: { type: string, format: date-time }
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status' }
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: { name: site-operator }
webhooks:
  - name: default.web.example.com
    clientConfig:
      caBundle: CA_BUNDLE
      service: { namespace: site-system, name: site-operator, port: PORT, path: /mutate-web-example-com-v1-site }
    rules: [{ apiGroups: [web.example.com], apiVersions: [v1], resources: [sites], operations: [CREATE, UPDATE] }]
    sideEffects: None
    admissionReviewVersions: [v1]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: site-operator }
webhooks:
  - name: validate.web.example.com
    clientConfig:
      caBundle: CA_BUNDLE
      service: { namespace: site-system, name: site-operator, port: PORT, path: /validate-web-example-com-v1-site }
    rules: [{ apiGroups: [web.example.com], apiVersions: [v1], resources: [sites], operations: [CREATE, UPDATE] }]
    sideEffects: None
    admissionReviewVersions: [v1]
