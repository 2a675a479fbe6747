{{/* The proxies: their configuration, a Service, a PodDisruptionBudget and a Deployment. */}}
<% from "shared/pods" import disruption_budget %>
<% from "shared/macros" import balanced_by, metadata, container_security, pod_start, affinity %>
<% from "macros" import before, environment, mounts, probes, run_program, status_port, volumes, metered, metrics_port %>
{{/* What a proxy reads at start. */}}
{{- define "rocketmq.proxyConfiguration" }}
{{- $cluster := include "rocketmq.clusterName" . }}
{{- $own := dict
  "rocketMQClusterName" $cluster
  "heartbeatSyncerTopicClusterName" $cluster
  "proxyClusterName" (printf "%s-proxy" (include "rocketmq.fullName" .))
  "proxyMode" "CLUSTER"
  "namesrvAddr" (include "rocketmq.nameServerList" .)
  "grpcServerPort" << proxyGrpcPort >>
  "grpcShutdownTimeSeconds" << proxyCalls >>
  "useEndpointPortFromRequest" true
  "remotingListenPort" << proxyRemotingPort >>
  "remotingAccessAddr" (default (include "rocketmq.proxyHost" .) .Values.proxy.remotingHost)
}}
{{- if .Values.metrics.enabled }}
{{- $own = merge $own (dict "metricsExporterType" "PROM" "metricsPromExporterHost" "0.0.0.0" "metricsPromExporterPort" << metricsPort >>) }}
{{- end }}
<# A consumer that speaks remoting tells every 30 s that it is there. What a proxy that left knew of it counts as one more
   consumer, whose queues nobody reads, until it has not been heard of for so long; the product's default is 120 s. #>
{{- $defaults := dict "channelExpiredTimeout" 70000 }}
{{- if .Values.tls.secretName }}
<# How often a proxy looks whether its certificate has changed; the product's default is an hour. Where it is, the pod program adds. #>
{{- $_ := set $defaults "tlsCertWatchIntervalMs" 5000 }}
{{- end }}
{{- if .Values.accessControl.secretName }}
<# What signs stands in the Secret; the pod program adds it, and without the first key a proxy does not use it. #>
{{- $own = merge $own (dict
  "enableAclRpcHookForClusterMode" true
  "authenticationEnabled" .Values.accessControl.enforced
  "authenticationProvider" "<< authentication >>.provider.DefaultAuthenticationProvider"
  "authenticationMetadataProvider" "org.apache.rocketmq.proxy.auth.ProxyAuthenticationMetadataProvider"
  "authorizationEnabled" .Values.accessControl.enforced
  "authorizationProvider" "<< authorization >>.provider.DefaultAuthorizationProvider"
  "authorizationMetadataProvider" "org.apache.rocketmq.proxy.auth.ProxyAuthorizationMetadataProvider"
) }}
{{- end }}
{{- merge $own .Values.proxy.configuration $defaults | toPrettyJson }}
{{- end }}
{{- if .Values.proxy.enabled }}
{{- $name := printf "%s-proxy" (include "rocketmq.fullName" .) }}
apiVersion: v1
kind: ConfigMap
<< metadata("{{ $name }}", "proxy") >>
data:
  name-servers: {{ include "rocketmq.nameServerList" . | quote }}
  {{- include "rocketmq.pinFiles" . | nindent 2 }}
  rmq-proxy.json: |
    {{- include "rocketmq.proxyConfiguration" . | nindent 4 }}
---
apiVersion: v1
kind: Service
<< metadata("{{ $name }}", "proxy", passed="merge (dict) $.Values.proxy.service.annotations $.Values.commonAnnotations") >>
spec:
  type: {{ .Values.proxy.service.type }}
  {{- if eq .Values.proxy.service.type "LoadBalancer" }}
<< balanced_by("proxy.service") >>
  {{- end }}
  selector:
    midships/cluster: {{ include "rocketmq.fullName" . }}
    midships/component: proxy
  ports:
    - name: grpc
      port: << proxyGrpcPort >>
      targetPort: << proxyGrpcPort >>
      {{- if and (eq .Values.proxy.service.type "NodePort") (gt (int .Values.proxy.service.grpcNodePort) 0) }}
      nodePort: {{ int .Values.proxy.service.grpcNodePort }}
      {{- end }}
    - name: remoting
      port: << proxyRemotingPort >>
      targetPort: << proxyRemotingPort >>
<< disruption_budget("{{ $name }}", "proxy", "sub $.Values.proxy.replicas 1") >>
---
apiVersion: apps/v1
kind: Deployment
<< metadata("{{ $name }}", "proxy") >>
spec:
  replicas: {{ ternary 0 (int .Values.proxy.replicas) $.Values.stopped }}
  # A proxy goes when another one has come.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" . }}
      midships/component: proxy
  template:
    metadata:
      labels:
        {{- include "rocketmq.podLabels" . | nindent 8 }}
        midships/component: proxy
        {{- if not (has "*" .Values.networkPolicy.namespaces) }}
        midships/checks-defaults: "true"
        {{- end }}
<< metered() >>
        {{- with .Values.proxy.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # Proxies read their configuration only when they start: a change of it is a change of the pod.
        midships/configuration: {{ include "rocketmq.proxyConfiguration" . | sha256sum }}
        {{- with merge (dict) .Values.proxy.pod.annotations (include "rocketmq.scraped" . | fromYaml) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
<< pod_start("proxy", "proxy", 3000, 3000) >>
<< before("proxy") >>
<< affinity("proxy", ["midships/component: proxy"]) >>
      terminationGracePeriodSeconds: {{ default << proxyStop >> (int .Values.proxy.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: proxy
          image: {{ include "rocketmq.image" (dict "root" . "image" .Values.proxy.image) | quote }}
          imagePullPolicy: {{ .Values.proxy.image.pullPolicy }}
<< run_program("proxy", "proxy", proxyGrpcPort, proxyRemotingPort) >>
            - name: MIDSHIPS_LEAVE_SECONDS
              value: "<< proxyLeave >>"
            - name: MIDSHIPS_CLUSTER
              value: {{ include "rocketmq.clusterName" . | quote }}
            - name: MIDSHIPS_PATIENCE_SECONDS
              value: {{ div (int .Values.proxy.pod.startupSeconds) 2 | quote }}
<< environment("proxy") >>
          ports:
            - name: grpc
              containerPort: << proxyGrpcPort >>
            - name: remoting
              containerPort: << proxyRemotingPort >>
<< metrics_port() >>
<< status_port(proxyRemotingPort) >>
<< probes("proxy") >>
          resources:
            {{- include "rocketmq.resources" .Values.proxy.resources | nindent 12 }}
<< container_security(10) >>
<< mounts("proxy") >>
<< volumes("proxy") >>
{{- end }}
