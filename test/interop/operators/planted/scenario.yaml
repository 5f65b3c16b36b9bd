setup:
  - apply: setup.yaml
steps:
  - apply:
      { apiVersion: example.com/v1, kind: Database, metadata: { name: shop }, spec: { replicas: 1, settings: tuning } }
  - patch: database/shop
    with: { spec: { replicas: 2, backup: true } }
  - delete: configmap/tuning
  - apply:
      { apiVersion: v1, kind: ConfigMap, metadata: { name: tuning }, immutable: true, data: { extra: cache = 4GB } }
  - delete: database/shop
  - apply:
      { apiVersion: example.com/v1, kind: Database, metadata: { name: shop }, spec: { replicas: 1, settings: tuning } }
