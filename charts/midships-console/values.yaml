# The values of the chart midships-console, with their defaults. Generated from the model.

# Registry that goes before each image's repository. Empty: the repositories stand as they are. Allowed: a
# registry such as registry.example:5000/mirror, or empty.
imageRegistry: docker.io

# Names of the Secrets with which images are pulled.
imagePullSecrets: []

# Labels that all objects get in addition, but not pods.
commonLabels: {}

# Annotations of all objects, but not of pods.
commonAnnotations: {}

# The server.
console:
  # How many pods there are. Each serves by itself; none keeps anything. Allowed: 1 to 20.
  replicas: 2
  # Namespaces whose releases are listed for those who may not list the releases of all. Whoever signs in with
  # a service account sees those of its own namespace in any case, and nobody sees what Kubernetes does not
  # show to them.
  namespaces: []
  # The path under which a proxy hands requests on, such as `/console`. Empty: none. Allowed: nothing, or
  # parts such as `/console`, each after a slash.
  pathPrefix: ""
  # Header in which a reverse proxy that people sign in at hands on their token, such as
  # `X-Forwarded-Access-Token`. Empty: none is read. Only such a proxy may reach the server then: anybody else
  # could set the header as well. Allowed: the name of a header: letters, digits and -.
  tokenHeader: ""
  # A `ConfigMap` of the same namespace with the policies of post-rendering: its key `NAME.yaml` is the policy
  # NAME. Empty: there are none. Pods read it when they start. Allowed: a name in lower-case letters, digits,
  # dashes and dots, or empty.
  policies: ""
  # A `ConfigMap` of the same namespace with files of offerings, by which the page shows the forms of releases
  # that were made from them. Its keys are `NAME.yaml`, and the pictures that they name. Empty: there are
  # none. Pods read it when they start. Allowed: a name in lower-case letters, digits, dashes and dots, or
  # empty.
  offerings: ""
  # What one pod takes on.
  limits:
    # Connections that a pod serves at a time. Others wait. Allowed: 10 to 100000.
    connections: 2000
    # Callers who watch a release or follow a log at a pod at a time. Others are told to come back. Allowed: 1
    # to 100000.
    watchers: 1000
    # Requests that one address may make at a pod in a second; those of ten seconds may come at once. Behind a
    # proxy all callers have its address. Allowed: 1 to 100000.
    requestsPerSecond: 200
    # The largest body of a request, such as manifests that are post-rendered. Unit: MiB. Allowed: 1 to 64.
    bodyMebibytes: 8
    # How long a request may take, unless something is watched or followed. Unit: s. Allowed: 5 to 600.
    requestSeconds: 30
  # Image of the server.
  image:
    # Repository. A first part with a dot or a port, or `localhost`, is a registry; else `imageRegistry` goes
    # before it. Allowed: a repository such as registry.example:5000/apache/rocketmq.
    repository: midships/console
    # Tag, with a digest after it if wanted (`0.1.0@sha256:…`). Allowed: a tag, or a tag and @sha256: with
    # 64 digits.
    tag: "0.1.0"
    # When the kubelet pulls the image. Allowed: Always, IfNotPresent, Never.
    pullPolicy: IfNotPresent
  # CPU and memory of each pod.
  resources:
    # What the container asks for at least.
    requests:
      # CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: "20m"
      # Memory that is kept free for the container. Allowed: a whole number with Mi, Gi or Ti, such as 512Mi.
      memory: "64Mi"
    # What the container may use at most.
    limits:
      # CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: ""
      # Memory that the container may use at most. Allowed: a whole number with Mi, Gi or Ti, such as 512Mi.
      memory: "256Mi"
  # Where the pods run, and what is added to them.
  pod:
    # Labels that the pods get in addition.
    labels: {}
    # Annotations of the pods.
    annotations: {}
    # Labels that a node must have.
    nodeSelector: {}
    # Taints of nodes that the pods tolerate, as in a Kubernetes pod.
    tolerations: []
    # How strictly several pods keep to different nodes. Allowed: Soft, Hard, None.
    antiAffinity: Soft
    # Affinity as in a Kubernetes pod. It takes the place of the one that `antiAffinity` makes.
    affinity: {}
    # How evenly several pods are spread over parts of the cluster, such as zones.
    topologySpread: []
    # Priority class. Empty: the cluster's default one. Allowed: a name in lower-case letters, digits, dashes
    # and dots, or empty.
    priorityClassName: ""

# The Service by which the server is reached.
service:
  # From where the server is reached without an Ingress or a Gateway. Without `tlsSecretName` what goes over
  # it is not encrypted, tokens among it: choose more than `ClusterIP` only where something before it speaks
  # TLS. Allowed: ClusterIP, NodePort, LoadBalancer.
  type: ClusterIP
  # Secret of the type `kubernetes.io/tls` with the certificate by which the pods speak TLS themselves; one
  # that is renewed is read by itself. Empty: they speak plain HTTP, and what is before them speaks TLS.
  # Allowed: a name in lower-case letters, digits, dashes and dots, or empty.
  tlsSecretName: ""

# The Ingress before the server.
ingress:
  # Whether the chart makes an Ingress. Allowed: true, false.
  enabled: false
  # Class of the Ingress. Empty: the cluster's default one. Allowed: a name in lower-case letters, digits,
  # dashes and dots, or empty.
  className: ""
  # Host name by which people open the console. Allowed: a host name or an address, or empty.
  host: ""
  # Secret with the certificate of that name. Tokens go over this connection, so that there has to be one.
  # Allowed: a name in lower-case letters, digits, dashes and dots, or empty.
  tlsSecretName: ""
  # Annotations of the Ingress, by which its controller is configured.
  annotations: {}

# The route of a Gateway before the server.
route:
  # Whether the chart makes an `HTTPRoute`, which the cluster has to know. The listener of the Gateway speaks
  # TLS. Allowed: true, false.
  enabled: false
  # Name of the Gateway. Allowed: a name in lower-case letters, digits, dashes and dots, or empty.
  gateway: ""
  # Namespace of the Gateway. Empty: that of the release. Allowed: a name in lower-case letters, digits,
  # dashes and dots, or empty.
  gatewayNamespace: ""
  # Host name by which people open the console. Empty: all of the Gateway's. Allowed: a host name or an
  # address, or empty.
  host: ""

# Who may connect to the server.
networkPolicy:
  # Whether the chart makes a network policy, with which only pods of the cluster connect, unless the type of
  # the Service lets others in. Allowed: true, false.
  enabled: true
  # Pods that may connect, by labels of their namespaces and by their own. Empty: all pods of the cluster.
  clients: []
