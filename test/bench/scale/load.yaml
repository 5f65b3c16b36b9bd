# For clusterloader2: Deployments with a Service each, created at a steady rate. Every pod and every request is held to
# upstream's SLOs: 5 s until a pod runs, 1 s for a request to one object and 30 s for a list, each at the 99th percentile.
{{$namespaces := 50}}
{{$perNamespace := DivideInt .CL2_SERVICES $namespaces}}
{{$podsEach := DivideInt .CL2_PODS .CL2_SERVICES}}
name: scale
namespace:
  number: {{$namespaces}}
  deleteAutomanagedNamespaces: false
tuningSets:
  - name: steady
    qpsLoad:
      qps: {{DivideFloat .CL2_PODS_PER_SECOND $podsEach}}
steps:
  - name: start measuring
    measurements:
      - Identifier: api
        Method: APIResponsivenessPrometheus
        Params: { action: start }
      - Identifier: pods
        Method: PodStartupLatency
        Params: { action: start, labelSelector: group = load, threshold: 5s }
  - name: create
    phases:
      - namespaceRange: { min: 1, max: {{$namespaces}} }
        replicasPerNamespace: {{$perNamespace}}
        tuningSet: steady
        objectBundle:
          - basename: web
            objectTemplatePath: service.yaml
          - basename: web
            objectTemplatePath: deployment.yaml
            templateFillMap: { Replicas: {{$podsEach}} }
  - name: wait for all pods
    measurements:
      - Identifier: running
        Method: WaitForRunningPods
        Params:
          desiredPodCount: {{MultiplyInt $namespaces $perNamespace $podsEach}}
          labelSelector: group = load
          timeout: 15m
  - name: judge
    measurements:
      - Identifier: api
        Method: APIResponsivenessPrometheus
        Params: { action: gather, enableViolations: true, useSimpleLatencyQuery: true }
      - Identifier: pods
        Method: PodStartupLatency
        Params: { action: gather }
