// The accepted differences from kube-apiserver 1.34. `npm run docs` copies their reasons into docs/start/differences.md.

/** `step` and `fact` match the two parts of a `Difference`. Entries can share a reason. */
export type ListedDifference = { readonly step: RegExp; readonly fact: RegExp; readonly reason: string };

type Pattern = readonly [step: RegExp, fact: RegExp];

function because(reason: string, ...patterns: readonly Pattern[]): ListedDifference[] {
  return patterns.map(([step, fact]) => ({ step, fact, reason }));
}

const deleteCollection = /: DELETE \S*\{resource\}( |$)/;
/** Everything but the stored objects. */
const answer = /^(response|audit)/;
const seen = /^(webhooks|audit, .*annotation)/;

export const listedDifferences: readonly ListedDifference[] = [
  ...because(
    "Admission sees each object of a `deletecollection` as it sees a single deletion, with its name and its grace period. Upstream leaves the name empty, so that rules with `resourceNames` do not apply.",
    [deleteCollection, /^webhooks, .* DELETE \S+: (called for|options gracePeriodSeconds)/],
  ),
  ...because(
    "A `deletecollection` that fails after deleting some objects returns 500. Upstream returns the last error, such as 409 for a precondition.",
    [/: DELETE \S*\{resource\} (\?resourceVersion=\$(version|revision)|preconditions.*\$)/, answer],
  ),
  ...because(
    "A pod that is deleted without a grace period goes through admission once, and is removed in one write. Upstream admits it again after setting its `deletionTimestamp`.",
    [/^Pod: DELETE (\S*\{resource\}( |$)|.*gracePeriodSeconds=0$)/, /^webhooks, only upstream/],
  ),
  ...because(
    "An eviction with invalid options or a failed precondition changes nothing. Upstream has then already charged the budget. An empty `resourceVersion` is a precondition that fails, as in a DELETE.",
    [/^Pod: POST \S+eviction .*(preconditions|propagationPolicy)/, /^stored, only upstream/],
    [/^Pod: POST \S+eviction .*preconditions.resourceVersion=""/, answer],
  ),
  ...because("A Binding's labels are copied to its pod, as in Kubernetes 1.35 and later.", [
    /^(Binding: POST|Pod: POST \S+binding)/,
    /^stored, only ours: .* metadata\.labels/,
  ]),
  ...because(
    "Webhooks are not called for token and access reviews, as in Kubernetes 1.37.",
    [/^\w+Review\./, /^(webhooks|audit), only upstream: (mutating|validating|annotation)/],
    [/^\w+Review\.\w+: .* webhook (denies|labels)/, answer],
  ),
  ...because(
    "Admission sees a Scale that is made from the workload with the requested `replicas`, and a mutation can change only those. A negative number is rejected before any webhook is called.",
    [/\/scale( |$)/, /^webhooks, .*\/scale: object (metadata|status|spec removed|spec\.replicas=0)/],
    [/\/scale (webhook labels|spec\.replicas=-1)/, seen],
    [/^Widget.*\/scale spec\.replicas=-1/, /cause \.?spec\.replicas/],
  ),
  ...because("A Scale of zero shows its `replicas`, and its writer owns that field.", [
    /\/scale .*spec\.replicas=0/,
    /^(response, .*: spec|stored, only ours: .* manager)/,
  ]),
  ...because(
    "The scale subresource of a custom resource supports server-side apply and mutating policies. Upstream answers 500 and 403.",
    [/^Widget.*\/scale (\?force=true|policy labels)/, /./],
  ),
  ...because(
    "If a client sends no `status`, mutating webhooks are sent none, where upstream sends one with zeros and defaults. They also see a CertificateSigningRequest's user already, and a DaemonSet's template generation not yet.",
    [/: (POST|PATCH .* apply, missing)/, /^webhooks, only upstream: (mutating .*|.*\/token): object status=/],
    [/^PersistentVolumeClaim: PUT/, /^webhooks, only ours: mutating .*: object status removed/],
    [/^PersistentVolumeClaim: (POST|PATCH .* apply, missing)/, /^webhooks, only ours: validating .*: object status=/],
    [/^CertificateSigningRequest/, /^webhooks, only ours: mutating CREATE .*: object spec\.(groups|username)=/],
    [/^DaemonSet/, /^webhooks, only upstream: mutating CREATE .*template\.generation/],
  ),
  ...because(
    "With `generateName`, webhooks see the generated name as a new Namespace's namespace, and in a Job's labels.",
    [/^Namespace: POST \S+ generated name/, /^webhooks, .*: called for/],
    [/^Job\.batch: POST \S+ generated name/, /^webhooks, only ours: validating .*: object metadata\.labels=/],
  ),
  ...because(
    "A write to the status of a missing Service or ValidatingAdmissionPolicy gets 404. Upstream creates the object.",
    [/^(Service|ValidatingAdmissionPolicy\.\w+): (PUT|PATCH) \S+status (apply, )?missing/, /./],
  ),
  ...because(
    "A Namespace's `finalize` subresource changes only its finalizers. Upstream also takes the labels and annotations.",
    [/^Namespace: PUT \S+finalize/, /only upstream: .*metadata\.(annotations|labels)/],
  ),
  ...because(
    "A ServiceCIDR's status changes only through its subresource. Upstream 1.34 also takes it from a write of the object.",
    [/^ServiceCIDR\.networking: (PUT|PATCH) \S+\{name\}( |$)/, / status( removed|=)/],
  ),
  ...because(
    "A CustomResourceDefinition is marked for deletion like any other object, and honours `propagationPolicy`, which upstream ignores. For it and for a Namespace, upstream shows webhooks a precondition that the client did not send.",
    [/^CustomResourceDefinition.*: DELETE/, /^response, only ours: metadata\.(deletionGracePeriodSeconds|generation)=/],
    [/^CustomResourceDefinition.*: DELETE \S+\{name\} \??(orphanDependents|propagationPolicy)=/, /^(response|stored)/],
    [/^(CustomResourceDefinition.*|Namespace): DELETE/, /^webhooks, only upstream: .*: options preconditions=/],
  ),
  ...because(
    "A write of an unchanged status can add an entry to `managedFields` where upstream adds none, and the reverse.",
    [/^(APIService|CustomResourceDefinition|FlowSchema|ResourceClaim)\..*\/status/, /^stored, .* manager /],
  ),
  ...because(
    "The response to a SelfSubjectRulesReview or SelfSubjectReview repeats the request's `spec` and `metadata`.",
    [/^SelfSubject(Rules)?Review/, /^response, only upstream: (spec|metadata\S*) removed/],
  ),
  ...because(
    "A watch with a `continue` token gets 422, and one with a malformed `resourceVersion` 400. Upstream ignores the token if there is a resource version, and answers 500.",
    [/\?(continue=\$continue&resourceVersion=\$revision|resourceVersion=old)&watch=true/, /^response/],
  ),
  ...because(
    "A proxy to a Service without endpoints or to a Node without an address gets 503, not 404 or 500. `exec`, `attach` and `portforward` check their options before they look for the Node.",
    [
      /^(Service|Node): \S+ \S+\/proxy/,
      /^(response|audit), only (upstream: (code (404|500)|message .*(not found|no preferred)|reason (NotFound)?$)|ours: (code 503|message no|reason ServiceUnavailable))/,
    ],
    [
      /^Pod: \S+ \S+\/(exec|attach|portforward)/,
      /^(response|audit), only (upstream: (code 404|message .*"node-1" not found|reason NotFound)|ours: (code 400|message (you must|Upgrade)|reason BadRequest))/,
    ],
  ),
  ...because(
    "The audit annotation `pod-security.kubernetes.io/enforce-policy` is set only when a pod is checked. Upstream also sets it for any other update in a privileged namespace.",
    [/^Pod: P(UT|ATCH)/, /^audit, only upstream: annotation pod-security/],
  ),
  ...because(
    "An update that allocates a cluster IP also creates its IPAddress. Upstream's repair controller creates it later.",
    [/^service-updates/, /^stored, only ours: IPAddress \S+ created/],
  ),
  ...because(
    "A health check node port that is taken gets 422, and so does a node port that an update names twice. Upstream answers 500.",
    [
      /^service-.*(taken health check|health check on the node port|to given health check|to one node port twice)$/,
      /^response, .*: (code (422|500)|cause|message|reason)/,
    ],
    [/^service-updates: .* to headless dual stack$/, /^response, .*: (cause|message)/],
  ),
  ...because(
    "One update can turn a Service's health check node port into an ordinary node port, or the reverse. Upstream needs two.",
    [/^service-updates: given health check to (given node port|two protocols, \w+ given)/, /./],
    [/^service-updates: two protocols, \w+ given to given health check$/, /only ours/],
  ),
  ...because("A Service with `externalIPs` gets a warning that they are deprecated, as in later releases.", [
    /^Service: /,
    /^response, only ours: warning spec\.externalIPs is deprecated/,
  ]),
  ...because("A quota on `count/events` is enforced. Upstream accepts it and counts nothing.", [
    /^quota-object-counts/,
    /^stored, only ours: .*count\/events/,
  ]),
  ...because("A HorizontalPodAutoscaler has a `generation`, as in Kubernetes 1.37.", [
    /^HorizontalPodAutoscaler|horizontalpodautoscalers$/,
    /only ours: .*metadata\.generation=/,
  ]),
];

/** What one server offers and the comparison leaves out. A pattern matches a line of `uncompared` in coverage.ts. */
export const notCompared: readonly { readonly pattern: RegExp; readonly reason: string }[] = [
  {
    pattern: /^only ours: .* \S+\/(attach|exec|portforward|proxy)\S* \?pretty$/,
    reason: "Our OpenAPI has the parameter on every path. On a connection, it only indents an error.",
  },
  {
    pattern: /^only ours: \S+ widgets DELETE \S+\{resource\} \??(dryRun|grace|ignoreStore|orphan|precond|propagation)/,
    reason: "Upstream's OpenAPI omits the DeleteOptions of a custom resource's collection.",
  },
  {
    pattern:
      /^only ours: \S+ (devicetaintrules|csinodes) \S+ \S+\/status|token spec\.attestations$|^no objects: \S+ (podcertificaterequests|storageversionmigrations)$/,
    reason: "kube-apiserver 1.34 does not serve it in this form.",
  },
  {
    pattern: /^no objects: admissionregistration.k8s.io\/v1alpha1 mutatingadmissionpolic/,
    reason: "Another version of the resource is compared.",
  },
  {
    pattern: /^no objects: (v1 componentstatuses|metrics\.k8s\.io\S+ (nodes|pods))$/,
    reason: "The resource is read-only, and computed from running components.",
  },
  { pattern: /^no objects: \S+ leasecandidates$/, reason: "Keelson does not serve it." },
];
