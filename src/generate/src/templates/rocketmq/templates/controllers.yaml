{{/* The controllers: a Service of each of them, a headless one, a PodDisruptionBudget and a StatefulSet. */}}
<% from "shared/pods" import disruption_budget %>
<% from "shared/guards" import protected %>
<% from "shared/macros" import metadata, container_security, pod_start, affinity, claims %>
<% from "macros" import before, environment, mounts, probes, run_program, status_port, volumes, metered, metrics_port %>
{{/* What a controller reads at start, but who it is: that its pod program knows. */}}
{{- define "rocketmq.controllerConfiguration" }}
{{- $set := printf "%s-controller" (include "rocketmq.fullName" .) }}
{{- $peers := list }}
{{- range $number := until (int .Values.controllers.count) }}
{{- $host := printf "%s-%d.%s.svc.%s" $set $number $.Release.Namespace $.Values.clusterDomain }}
{{- $peers = append $peers (ternary (printf "n%d-%s:<< controller.port >>" $number $host) (printf "%s:<< controller.raftPort >>" $host) (eq $.Values.controllers.consensus "DLedger")) }}
{{- end }}
{{- if eq .Values.controllers.consensus "DLedger" }}
controllerType=DLedger
controllerDLegerGroup={{ $set }}
controllerDLegerPeers={{ join ";" $peers }}
{{- else }}
controllerType=jRaft
jRaftGroupId={{ $set }}
jRaftInitConf={{ join "," $peers }}
jRaftControllerRPCAddr={{ include "rocketmq.controllerList" . | replace ";" "," }}
{{- end }}
listenPort=<< controller.port >>
controllerStorePath=/data/controller
configStorePath=/data/controller.properties
enableElectUncleanMaster=false
{{- if .Values.metrics.enabled }}
metricsExporterType=PROM
metricsPromExporterHost=0.0.0.0
metricsPromExporterPort=<< metricsPort >>
{{- end }}
{{- end }}

{{/* Where brokers find the controllers. */}}
{{- define "rocketmq.controllerList" -}}
{{- $addresses := list }}
{{- range $number := until (int .Values.controllers.count) }}
{{- $addresses = append $addresses (printf "%s-controller-%d.%s.svc.%s:<< controller.port >>" (include "rocketmq.fullName" $) $number $.Release.Namespace $.Values.clusterDomain) }}
{{- end }}
{{- join ";" $addresses }}
{{- end }}
{{- if .Values.controllers.enabled }}
{{- $name := printf "%s-controller" (include "rocketmq.fullName" .) }}
apiVersion: v1
kind: ConfigMap
<< metadata("{{ $name }}", "controller") >>
data:
  controller.conf: |
    {{- include "rocketmq.controllerConfiguration" . | trim | nindent 4 }}
---
apiVersion: v1
kind: Service
<< metadata("{{ $name }}", "controller") >>
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq.fullName" . }}
    midships/component: controller
  ports:
    - name: controller
      port: << controller.port >>
      targetPort: << controller.port >>
    - name: raft
      port: << controller.raftPort >>
      targetPort: << controller.raftPort >>
{{- range $number := until (int .Values.controllers.count) }}
---
# The address by which brokers and the other controllers know it: it stays when the pod gets a new one.
apiVersion: v1
kind: Service
<< metadata("{{ $name }}-{{ $number }}", "controller") >>
spec:
  # Controllers find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq.fullName" $ }}
    midships/component: controller
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $number }}
  ports:
    - name: controller
      port: << controller.port >>
      targetPort: << controller.port >>
    - name: raft
      port: << controller.raftPort >>
      targetPort: << controller.raftPort >>
{{- end }}
<< disruption_budget("{{ $name }}", "controller", "div (sub $.Values.controllers.count 1) 2") >>
---
apiVersion: apps/v1
kind: StatefulSet
<< protected("{{ $name }}", "controller") >>
spec:
  serviceName: {{ $name }}
  replicas: {{ ternary 0 (int .Values.controllers.count) $.Values.stopped }}
  podManagementPolicy: Parallel
  # One at a time, and the next one only when those that stand have had the time to agree with it again.
  minReadySeconds: << controller.settle >>
  updateStrategy:
    type: RollingUpdate
  {{- if eq .Values.controllers.storage.mode "StorageClass" }}
  persistentVolumeClaimRetentionPolicy:
    # The post-upgrade Job applies onScaleIn, and only to pods that were drained.
    whenScaled: Retain
    whenDeleted: {{ .Values.controllers.storage.onUninstall }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" . }}
      midships/component: controller
  template:
{{- include "rocketmq.controllerTemplate" . }}
<< claims("controllers") >>
{{- end }}

{{- /* The pod template of the controllers. */}}
{{- define "rocketmq.controllerTemplate" }}
    metadata:
      labels:
        {{- include "rocketmq.podLabels" . | nindent 8 }}
        midships/component: controller
<< metered() >>
        {{- with .Values.controllers.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        midships/configuration: {{ include "rocketmq.controllerConfiguration" . | sha256sum }}
        {{- with merge (dict) .Values.controllers.pod.annotations (include "rocketmq.scraped" . | fromYaml) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
<< pod_start("controllers", "controller", 3000, 3000) >>
<< before("controllers") >>
<< affinity("controllers", ["midships/component: controller"]) >>
      terminationGracePeriodSeconds: {{ default << shutdown >> (int .Values.controllers.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: controller
          image: {{ include "rocketmq.image" (dict "root" . "image" .Values.controllers.image) | quote }}
          imagePullPolicy: {{ .Values.controllers.image.pullPolicy }}
<< run_program("controllers", "controller", controller.port) >>
            - name: MIDSHIPS_CONSENSUS
              value: {{ .Values.controllers.consensus }}
            - name: MIDSHIPS_DOMAIN
              value: {{ printf "%s.svc.%s" .Release.Namespace .Values.clusterDomain }}
<< environment("controllers") >>
          ports:
            - name: controller
              containerPort: << controller.port >>
            - name: raft
              containerPort: << controller.raftPort >>
<< metrics_port() >>
<< status_port(controller.port) >>
<< probes("controllers") >>
          resources:
            {{- include "rocketmq.resources" .Values.controllers.resources | nindent 12 }}
<< container_security(10) >>
<< mounts("controllers") >>
<< volumes("controllers") >>
{{- end }}
