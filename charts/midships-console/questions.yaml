# The questions that Rancher asks about the values. Generated from the model.
questions:
  - variable: imageRegistry
    label: "Image registry"
    description: "Registry that goes before each image's repository. Empty: the repositories stand as they are. A change takes effect with the upgrade, which replaces the pods."
    group: "General"
    type: "string"
    max_length: 255
  - variable: imagePullSecrets
    label: "Pull secrets"
    description: "Names of the Secrets with which images are pulled. A change takes effect with the upgrade, which replaces the pods."
    group: "General – Advanced"
    type: "array[string]"
  - variable: commonLabels
    label: "Labels of objects"
    description: "Labels that all objects get in addition, but not pods. A change takes effect with the upgrade and restarts nothing."
    group: "General – Advanced"
    type: "map[string]"
  - variable: commonAnnotations
    label: "Annotations of objects"
    description: "Annotations of all objects, but not of pods. A change takes effect with the upgrade and restarts nothing."
    group: "General – Advanced"
    type: "map[string]"
  - variable: console.replicas
    label: "Pods"
    description: "How many pods there are. Each serves by itself; none keeps anything. A change takes effect with the upgrade and restarts nothing."
    group: "Console"
    type: "int"
    min: 1
    max: 20
  - variable: console.namespaces
    label: "Namespaces"
    description: "Namespaces whose releases are listed for those who may not list the releases of all. Whoever signs in with a service account sees those of its own namespace in any case, and nobody sees what Kubernetes does not show to them. A change takes effect with the upgrade, which replaces the pods."
    group: "Console"
    type: "array[string]"
  - variable: console.image.tag
    label: "Image: Tag"
    description: "Tag, with a digest after it if wanted (`0.1.0@sha256:…`). A change takes effect with the upgrade, which replaces the pods."
    group: "Console"
    type: "string"
  - variable: console.resources.requests.cpu
    label: "Resources: Requests: CPU request"
    description: "CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. A change takes effect with the upgrade, which replaces the pods."
    group: "Console"
    type: "string"
  - variable: console.resources.requests.memory
    label: "Resources: Requests: Memory request"
    description: "Memory that is kept free for the container. A change takes effect with the upgrade, which replaces the pods."
    group: "Console"
    type: "string"
  - variable: console.resources.limits.cpu
    label: "Resources: Limits: CPU limit"
    description: "CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. A change takes effect with the upgrade, which replaces the pods."
    group: "Console"
    type: "string"
  - variable: console.resources.limits.memory
    label: "Resources: Limits: Memory limit"
    description: "Memory that the container may use at most. A change takes effect with the upgrade, which replaces the pods."
    group: "Console"
    type: "string"
  - variable: console.pathPrefix
    label: "Path prefix"
    description: "The path under which a proxy hands requests on, such as `/console`. Empty: none. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Advanced"
    type: "string"
    max_length: 200
  - variable: console.tokenHeader
    label: "Token header"
    description: "Header in which a reverse proxy that people sign in at hands on their token, such as `X-Forwarded-Access-Token`. Empty: none is read. Only such a proxy may reach the server then: anybody else could set the header as well. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Advanced"
    type: "string"
    max_length: 100
  - variable: console.policies
    label: "Policies"
    description: "A `ConfigMap` of the same namespace with the policies of post-rendering: its key `NAME.yaml` is the policy NAME. Empty: there are none. Pods read it when they start. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Advanced"
    type: "string"
    max_length: 253
  - variable: console.offerings
    label: "Offerings"
    description: "A `ConfigMap` of the same namespace with files of offerings, by which the page shows the forms of releases that were made from them. Its keys are `NAME.yaml`, and the pictures that they name. Empty: there are none. Pods read it when they start. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Advanced"
    type: "string"
    max_length: 253
  - variable: console.image.repository
    label: "Image: Repository"
    description: "Repository. A first part with a dot or a port, or `localhost`, is a registry; else `imageRegistry` goes before it. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Advanced"
    type: "string"
    max_length: 255
  - variable: console.pod.labels
    label: "Pod: Labels"
    description: "Labels that the pods get in addition. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Advanced"
    type: "map[string]"
  - variable: console.pod.annotations
    label: "Pod: Annotations"
    description: "Annotations of the pods. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Advanced"
    type: "map[string]"
  - variable: console.pod.nodeSelector
    label: "Pod: Node selector"
    description: "Labels that a node must have. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Advanced"
    type: "map[string]"
  - variable: console.pod.antiAffinity
    label: "Pod: Anti-affinity"
    description: "How strictly several pods keep to different nodes. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Advanced"
    type: "enum"
    options: ["Soft", "Hard", "None"]
  - variable: console.pod.priorityClassName
    label: "Pod: Priority class"
    description: "Priority class. Empty: the cluster's default one. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Advanced"
    type: "string"
    max_length: 253
  - variable: console.limits.connections
    label: "Limits: Connections"
    description: "Connections that a pod serves at a time. Others wait. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Expert"
    type: "int"
    min: 10
    max: 100000
  - variable: console.limits.watchers
    label: "Limits: Watchers"
    description: "Callers who watch a release or follow a log at a pod at a time. Others are told to come back. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Expert"
    type: "int"
    min: 1
    max: 100000
  - variable: console.limits.requestsPerSecond
    label: "Limits: Requests a second"
    description: "Requests that one address may make at a pod in a second; those of ten seconds may come at once. Behind a proxy all callers have its address. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Expert"
    type: "int"
    min: 1
    max: 100000
  - variable: console.limits.bodyMebibytes
    label: "Limits: Size of requests (MiB)"
    description: "The largest body of a request, such as manifests that are post-rendered. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Expert"
    type: "int"
    min: 1
    max: 64
  - variable: console.limits.requestSeconds
    label: "Limits: Time of requests (s)"
    description: "How long a request may take, unless something is watched or followed. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Expert"
    type: "int"
    min: 5
    max: 600
  - variable: console.image.pullPolicy
    label: "Image: Pull policy"
    description: "When the kubelet pulls the image. A change takes effect with the upgrade, which replaces the pods."
    group: "Console – Expert"
    type: "enum"
    options: ["Always", "IfNotPresent", "Never"]
  - variable: service.type
    label: "Type"
    description: "From where the server is reached without an Ingress or a Gateway. Without `tlsSecretName` what goes over it is not encrypted, tokens among it: choose more than `ClusterIP` only where something before it speaks TLS. A change takes effect with the upgrade and restarts nothing."
    group: "Service – Advanced"
    type: "enum"
    options: ["ClusterIP", "NodePort", "LoadBalancer"]
  - variable: service.tlsSecretName
    label: "TLS secret"
    description: "Secret of the type `kubernetes.io/tls` with the certificate by which the pods speak TLS themselves; one that is renewed is read by itself. Empty: they speak plain HTTP, and what is before them speaks TLS. A change takes effect with the upgrade, which replaces the pods."
    group: "Service – Advanced"
    type: "string"
    max_length: 253
  - variable: ingress.enabled
    label: "Ingress"
    description: "Whether the chart makes an Ingress. A change takes effect with the upgrade and restarts nothing."
    group: "Ingress"
    type: "boolean"
  - variable: ingress.host
    label: "Host"
    description: "Host name by which people open the console. A change takes effect with the upgrade and restarts nothing."
    group: "Ingress"
    type: "string"
    max_length: 253
    required: true
    show_if: "ingress.enabled=true"
  - variable: ingress.tlsSecretName
    label: "TLS secret"
    description: "Secret with the certificate of that name. Tokens go over this connection, so that there has to be one. A change takes effect with the upgrade and restarts nothing."
    group: "Ingress"
    type: "string"
    max_length: 253
    required: true
    show_if: "ingress.enabled=true"
  - variable: ingress.className
    label: "Class"
    description: "Class of the Ingress. Empty: the cluster's default one. A change takes effect with the upgrade and restarts nothing."
    group: "Ingress – Advanced"
    type: "string"
    max_length: 253
    show_if: "ingress.enabled=true"
  - variable: ingress.annotations
    label: "Annotations"
    description: "Annotations of the Ingress, by which its controller is configured. A change takes effect with the upgrade and restarts nothing."
    group: "Ingress – Advanced"
    type: "map[string]"
    show_if: "ingress.enabled=true"
  - variable: route.enabled
    label: "Gateway route"
    description: "Whether the chart makes an `HTTPRoute`, which the cluster has to know. The listener of the Gateway speaks TLS. A change takes effect with the upgrade and restarts nothing."
    group: "Gateway route – Advanced"
    type: "boolean"
  - variable: route.gateway
    label: "Gateway"
    description: "Name of the Gateway. A change takes effect with the upgrade and restarts nothing."
    group: "Gateway route – Advanced"
    type: "string"
    max_length: 253
    required: true
    show_if: "route.enabled=true"
  - variable: route.gatewayNamespace
    label: "Namespace of the Gateway"
    description: "Namespace of the Gateway. Empty: that of the release. A change takes effect with the upgrade and restarts nothing."
    group: "Gateway route – Advanced"
    type: "string"
    max_length: 63
    show_if: "route.enabled=true"
  - variable: route.host
    label: "Host"
    description: "Host name by which people open the console. Empty: all of the Gateway's. A change takes effect with the upgrade and restarts nothing."
    group: "Gateway route – Advanced"
    type: "string"
    max_length: 253
    show_if: "route.enabled=true"
  - variable: networkPolicy.enabled
    label: "Network policy"
    description: "Whether the chart makes a network policy, with which only pods of the cluster connect, unless the type of the Service lets others in. A change takes effect with the upgrade and restarts nothing."
    group: "Network policy – Advanced"
    type: "boolean"
