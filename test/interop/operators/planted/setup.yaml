apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: databases.example.com
spec:
  group: example.com
  scope: Namespaced
  names: { kind: Database, plural: databases, singular: database }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                replicas: { type: integer }
                settings: { type: string }
                backup: { type: boolean }
            status:
              type: object
              properties:
                phase: { type: string }
                observedGeneration: { type: integer }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: databases
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: tuning
immutable: true
data:
  extra: cache = 1GB
