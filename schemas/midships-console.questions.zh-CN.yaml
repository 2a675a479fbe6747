# The questions that Rancher asks about the values. Generated from the model.
questions:
  - variable: imageRegistry
    label: "镜像服务器"
    description: "加在每个镜像仓库之前的服务器地址。更改随升级生效，升级会替换 Pod。"
    group: "常规"
    type: "string"
    max_length: 255
  - variable: imagePullSecrets
    label: "拉取密钥"
    description: "拉取镜像所用 Secret 的名称。更改随升级生效，升级会替换 Pod。"
    group: "常规 – 高级"
    type: "array[string]"
  - variable: commonLabels
    label: "对象标签"
    description: "所有对象（不含 Pod）的附加标签。更改随升级生效，不重启任何 Pod。"
    group: "常规 – 高级"
    type: "map[string]"
  - variable: commonAnnotations
    label: "对象注解"
    description: "所有对象（不含 Pod）的注解。更改随升级生效，不重启任何 Pod。"
    group: "常规 – 高级"
    type: "map[string]"
  - variable: console.replicas
    label: "Pod 数量"
    description: "Pod 的数量。每个 Pod 独立服务，不保存任何状态。更改随升级生效，不重启任何 Pod。"
    group: "控制台"
    type: "int"
    min: 1
    max: 20
  - variable: console.namespaces
    label: "命名空间"
    description: "为无权列出全部发布的调用者列出哪些命名空间的发布。服务账号总能看到其所在的命名空间；任何人都只能看到 Kubernetes 允许其看到的内容。更改随升级生效，升级会替换 Pod。"
    group: "控制台"
    type: "array[string]"
  - variable: console.image.tag
    label: "镜像：标签"
    description: "镜像标签，可在其后附加摘要。更改随升级生效，升级会替换 Pod。"
    group: "控制台"
    type: "string"
  - variable: console.resources.requests.cpu
    label: "资源：请求：CPU 请求"
    description: "为容器保留的 CPU：核数或千分之一核。空表示不保留。更改随升级生效，升级会替换 Pod。"
    group: "控制台"
    type: "string"
  - variable: console.resources.requests.memory
    label: "资源：请求：内存请求"
    description: "为容器保留的内存。更改随升级生效，升级会替换 Pod。"
    group: "控制台"
    type: "string"
  - variable: console.resources.limits.cpu
    label: "资源：上限：CPU 上限"
    description: "容器最多使用的 CPU。空表示不限制。更改随升级生效，升级会替换 Pod。"
    group: "控制台"
    type: "string"
  - variable: console.resources.limits.memory
    label: "资源：上限：内存上限"
    description: "容器最多使用的内存。更改随升级生效，升级会替换 Pod。"
    group: "控制台"
    type: "string"
  - variable: console.pathPrefix
    label: "路径前缀"
    description: "代理转发请求所用的路径，如 /console。空表示没有前缀。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 高级"
    type: "string"
    max_length: 200
  - variable: console.tokenHeader
    label: "令牌请求头"
    description: "登录代理转交用户令牌所用的请求头，如 X-Forwarded-Access-Token。空表示不读取。启用后只应允许该代理访问服务器，因为其他人也能设置此请求头。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 高级"
    type: "string"
    max_length: 100
  - variable: console.policies
    label: "后处理策略"
    description: "同一命名空间中保存后处理策略的 ConfigMap，键 NAME.yaml 即策略 NAME。空表示没有策略。Pod 启动时读取。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 高级"
    type: "string"
    max_length: 253
  - variable: console.offerings
    label: "服务目录"
    description: "同一命名空间中保存服务目录文件的 ConfigMap，页面据此显示相应发布的表单。键为 NAME.yaml 及其引用的图片。空表示没有。Pod 启动时读取。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 高级"
    type: "string"
    max_length: 253
  - variable: console.image.repository
    label: "镜像：镜像仓库"
    description: "首段含点、端口或为 localhost 时视为镜像服务器，否则在前面加上 imageRegistry。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 高级"
    type: "string"
    max_length: 255
  - variable: console.pod.labels
    label: "Pod：标签"
    description: "Pod 的附加标签。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 高级"
    type: "map[string]"
  - variable: console.pod.annotations
    label: "Pod：注解"
    description: "Pod 的注解。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 高级"
    type: "map[string]"
  - variable: console.pod.nodeSelector
    label: "Pod：节点选择"
    description: "节点必须具有的标签。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 高级"
    type: "map[string]"
  - variable: console.pod.antiAffinity
    label: "Pod：反亲和"
    description: "多个 Pod 分布到不同节点的严格程度。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 高级"
    type: "enum"
    options: ["Soft", "Hard", "None"]
  - variable: console.pod.priorityClassName
    label: "Pod：优先级类"
    description: "空表示集群默认。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 高级"
    type: "string"
    max_length: 253
  - variable: console.limits.connections
    label: "上限：连接数"
    description: "每个 Pod 同时处理的连接数，超出的连接等待。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 专家"
    type: "int"
    min: 10
    max: 100000
  - variable: console.limits.watchers
    label: "上限：观察者"
    description: "每个 Pod 上同时观察发布或跟随日志的调用者数量，超出者须稍后再试。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 专家"
    type: "int"
    min: 1
    max: 100000
  - variable: console.limits.requestsPerSecond
    label: "上限：每秒请求数"
    description: "单个地址每秒可向一个 Pod 发出的请求数；十秒的配额可一次用完。经过代理时，所有调用者共用代理的地址。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 专家"
    type: "int"
    min: 1
    max: 100000
  - variable: console.limits.bodyMebibytes
    label: "上限：请求大小 (MiB)"
    description: "请求正文的最大大小，例如需要后处理的清单。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 专家"
    type: "int"
    min: 1
    max: 64
  - variable: console.limits.requestSeconds
    label: "上限：请求时限 (s)"
    description: "请求允许的时间，观察和跟随除外。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 专家"
    type: "int"
    min: 5
    max: 600
  - variable: console.image.pullPolicy
    label: "镜像：拉取策略"
    description: "何时拉取镜像。更改随升级生效，升级会替换 Pod。"
    group: "控制台 – 专家"
    type: "enum"
    options: ["Always", "IfNotPresent", "Never"]
  - variable: service.type
    label: "类型"
    description: "不经 Ingress 或 Gateway 时从哪里可以访问服务器。未设置 tlsSecretName 时流量（包括令牌）未加密：只有前面有 TLS 时才选择 ClusterIP 以外的类型。更改随升级生效，不重启任何 Pod。"
    group: "服务 – 高级"
    type: "enum"
    options: ["ClusterIP", "NodePort", "LoadBalancer"]
  - variable: service.tlsSecretName
    label: "TLS 密钥"
    description: "kubernetes.io/tls 类型的 Secret，Pod 用其证书直接提供 TLS，更新后自动重新读取。空表示使用明文 HTTP，由前面的组件提供 TLS。更改随升级生效，升级会替换 Pod。"
    group: "服务 – 高级"
    type: "string"
    max_length: 253
  - variable: ingress.enabled
    label: "启用"
    description: "是否创建 Ingress。更改随升级生效，不重启任何 Pod。"
    group: "Ingress"
    type: "boolean"
  - variable: ingress.host
    label: "主机名"
    description: "打开控制台所用的主机名。更改随升级生效，不重启任何 Pod。"
    group: "Ingress"
    type: "string"
    max_length: 253
    required: true
    show_if: "ingress.enabled=true"
  - variable: ingress.tlsSecretName
    label: "TLS 密钥"
    description: "保存该主机名证书的 Secret。令牌经此连接传输，因此必须填写。更改随升级生效，不重启任何 Pod。"
    group: "Ingress"
    type: "string"
    max_length: 253
    required: true
    show_if: "ingress.enabled=true"
  - variable: ingress.className
    label: "类"
    description: "Ingress 类。空表示集群默认。更改随升级生效，不重启任何 Pod。"
    group: "Ingress – 高级"
    type: "string"
    max_length: 253
    show_if: "ingress.enabled=true"
  - variable: ingress.annotations
    label: "注解"
    description: "Ingress 的注解，用于配置其控制器。更改随升级生效，不重启任何 Pod。"
    group: "Ingress – 高级"
    type: "map[string]"
    show_if: "ingress.enabled=true"
  - variable: route.enabled
    label: "启用"
    description: "是否创建 HTTPRoute（集群须支持 Gateway API）。TLS 由 Gateway 的监听器提供。更改随升级生效，不重启任何 Pod。"
    group: "Gateway 路由 – 高级"
    type: "boolean"
  - variable: route.gateway
    label: "Gateway"
    description: "Gateway 的名称。更改随升级生效，不重启任何 Pod。"
    group: "Gateway 路由 – 高级"
    type: "string"
    max_length: 253
    required: true
    show_if: "route.enabled=true"
  - variable: route.gatewayNamespace
    label: "Gateway 的命名空间"
    description: "空表示本发布的命名空间。更改随升级生效，不重启任何 Pod。"
    group: "Gateway 路由 – 高级"
    type: "string"
    max_length: 63
    show_if: "route.enabled=true"
  - variable: route.host
    label: "主机名"
    description: "打开控制台所用的主机名。空表示 Gateway 的所有主机名。更改随升级生效，不重启任何 Pod。"
    group: "Gateway 路由 – 高级"
    type: "string"
    max_length: 253
    show_if: "route.enabled=true"
  - variable: networkPolicy.enabled
    label: "启用"
    description: "是否创建网络策略。启用后只有集群内的 Pod 可以连接，除非 Service 的类型对外开放。更改随升级生效，不重启任何 Pod。"
    group: "网络策略 – 高级"
    type: "boolean"
