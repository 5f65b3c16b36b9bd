setup:
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: orders } }
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: pairs } }
  - wait: configmap/kube-root-ca.crt
    namespace: pairs
  - wait: configmap/kube-root-ca.crt
    namespace: orders
  - apply:
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingWebhookConfiguration
      metadata: { name: pairs }
      webhooks:
        - name: pairs.example.com
          clientConfig: { service: { namespace: pairs, name: operator, path: /validate } }
          rules: [{ apiGroups: [""], apiVersions: [v1], resources: [configmaps], operations: [CREATE] }]
          sideEffects: None
          admissionReviewVersions: [v1]
steps:
  - apply: { apiVersion: v1, kind: ConfigMap, metadata: { namespace: orders, name: socks } }
  - run: kubectl --namespace=orders create configmap gloves
