{{/* The brokers: a headless Service and a PodDisruptionBudget for all, a Service and a StatefulSet for each of them. */}}
<% from "shared/pods" import disruption_budget %>
<% from "shared/guards" import protected %>
<% from "shared/macros" import metadata, container_security, pod_start, prefer, require, claims %>
<% from "macros" import before, environment, mounts, probes, run_program, status_port, volumes, metered, metrics_port %>
{{/* A digest of what a broker's pod is made of, by which the hook program knows whether an upgrade changes it. */}}
{{- define "rocketmq.brokerTemplateDigest" -}}
{{- include "rocketmq.brokerTemplate" (merge (dict "group" 0 "number" 0) .) | sha256sum }}
{{- end }}

{{/* The pod of a broker, as its StatefulSet has it: takes the root with the group and the number in it. */}}
{{- define "rocketmq.brokerTemplate" -}}
{{- $group := .group }}
{{- $number := .number }}
{{- $service := printf "%s-broker" (include "rocketmq.fullName" .) }}
{{- $role := include "rocketmq.brokerRole" (dict "root" $ "number" $number) }}
{{- $label := include "rocketmq.brokerLabel" (dict "root" $ "number" $number) }}
{{- $port := include "rocketmq.brokerPort" (dict "root" $ "group" $group "number" $number) | int }}
    metadata:
      labels:
        {{- include "rocketmq.podLabels" $ | nindent 8 }}
        midships/component: broker
        midships/checks-defaults: "true"
        midships/group: {{ $group | quote }}
        {{ $label }}
        {{- if and $.Values.spreadOverNodes (not $.Values.controllers.enabled) }}
        midships/spread: {{ ternary "master" (print $group) (eq $number 0) | quote }}
        {{- end }}
<< metered() >>
        {{- with $.Values.brokers.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # What brokers read only when they start: a change of it is a change of the pod.
        midships/configuration: {{ include "rocketmq.brokerConfiguration" (merge (dict "online" false) $) | sha256sum }}
        {{- with merge (dict) $.Values.brokers.pod.annotations (include "rocketmq.scraped" $ | fromYaml) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
<< pod_start("brokers", "broker", 3000, 3000) >>
<< before("brokers") >>
      {{- $strict := $.Values.brokers.pod.antiAffinity }}
      {{- if $.Values.brokers.pod.affinity }}
      affinity:
        {{- toYaml $.Values.brokers.pod.affinity | nindent 8 }}
      {{- else if ne $strict "None" }}
      affinity:
        {{- if and $.Values.spreadOverNodes (eq $strict "Soft") (not $.Values.controllers.enabled) }}
        # A master shares its node with another group's replica. In any order of scheduling, that leaves a node for each other master.
        podAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "rocketmq.fullName" $ }}
                    midships/component: broker
                  matchExpressions:
                    - {key: midships/group, operator: NotIn, values: [{{ quote $group }}]}
                    - {key: midships/spread, operator: {{ ternary "NotIn" "In" (eq $number 0) }}, values: [master]}
        {{- end }}
        podAntiAffinity:
          {{- if eq $strict "Hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
<< require(["midships/component: broker", "midships/group: {{ $group | quote }}"]) >>
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- if eq $strict "Soft" }}
<< prefer(100, ["midships/component: broker", "midships/group: {{ $group | quote }}"]) >>
            {{- end }}
<< prefer(50, ["midships/component: broker"]) >>
      {{- end }}
      terminationGracePeriodSeconds: {{ default (add (include "rocketmq.drainSeconds" $ | int) << drainLook + shutdown >>) (int $.Values.brokers.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: broker
          image: {{ include "rocketmq.image" (dict "root" $ "image" $.Values.brokers.image) | quote }}
          imagePullPolicy: {{ $.Values.brokers.image.pullPolicy }}
<< run_program("brokers", "broker", "$port") >>
            {{- $advertise := $.Values.outside.advertise | default "ClusterDNS" }}
            {{- if eq $advertise "NodeIP" }}
            - name: MIDSHIPS_HOST
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            {{- else if eq $advertise "Host" }}
            - name: MIDSHIPS_HOST
              value: {{ $.Values.outside.host | quote }}
            {{- end }}
            - name: {{ eq $advertise "ClusterDNS" | ternary "MIDSHIPS_HOST" "MIDSHIPS_SERVICE_HOST" }}
              value: {{ include "rocketmq.brokerHost" (dict "root" $ "group" $group "role" $role) | quote }}
            {{- if $.Values.outside.nodePorts }}
            - name: MIDSHIPS_PORT
              value: {{ $port | quote }}
            {{- end }}
            {{- $isNumbered := include "rocketmq.numbersBrokers" $ }}
            {{- if and $.Values.controllers.enabled (not $isNumbered) }}
            # Older hooks would take these brokers for fixed masters and replicas. They refuse a rollback when they see this reference.
            - name: CONTROLLERS_NEED_CHART_0_6_OR_LATER
              value: {{ include "rocketmq.clusterName" $ | quote }}
            - name: MIDSHIPS_CLUSTER
              value: $(CONTROLLERS_NEED_CHART_0_6_OR_LATER)
            {{- else }}
            - name: MIDSHIPS_CLUSTER
              value: {{ include "rocketmq.clusterName" $ | quote }}
            {{- end }}
            - name: MIDSHIPS_BROKER
              value: {{ printf "%s-%d" ($.Values.brokers.namePrefix | default (printf "%s_%s" $.Release.Namespace $service)) $group | quote }}
            {{- if $.Values.controllers.enabled }}
            - name: MIDSHIPS_GROUP_HOSTS
              value: {{ printf "%s-%d-" $service $group | quote }}
            {{- end }}
            {{- if not $isNumbered }}
            - name: MIDSHIPS_BROKER_ID
              value: {{ $number | quote }}
            {{- end }}
            - name: MIDSHIPS_DRAIN_SECONDS
              value: {{ include "rocketmq.drainSeconds" $ | quote }}
<< environment("brokers") >>
          ports:
            - name: broker
              containerPort: {{ $port }}
            - name: replication
              containerPort: {{ add $port << replicationAbove >> }}
            - name: fast
              containerPort: {{ sub $port << fastBelow >> }}
<< metrics_port() >>
<< status_port("$port") >>
<< probes("brokers") >>
          resources:
            {{- include "rocketmq.resources" $.Values.brokers.resources | nindent 12 }}
<< container_security(10) >>
<< mounts("brokers") >>
<< volumes("brokers") >>
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $service := printf "%s-broker" (include "rocketmq.fullName" .) }}
apiVersion: v1
kind: Service
<< metadata("{{ $service }}", "broker") >>
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq.fullName" . }}
    midships/component: broker
  ports:
    # By their names: with ports of nodes each broker listens at others.
    - name: broker
      port: << brokerPort >>
      targetPort: broker
    - name: replication
      port: << replicationPort >>
      targetPort: replication
    - name: fast
      port: << fastPort >>
      targetPort: fast
<< disruption_budget("{{ $service }}", "broker", "$.Values.brokers.replicasPerGroup") >>
{{- $digest := include "rocketmq.brokerTemplateDigest" . }}
<# Masters first, so that the scheduler places them while every node is still free. #>
{{- range $number := until (add (int $.Values.brokers.replicasPerGroup) 1 | int) }}
{{- range $group := until (int $.Values.brokers.groups) }}
{{- $role := include "rocketmq.brokerRole" (dict "root" $ "number" $number) }}
{{- $label := include "rocketmq.brokerLabel" (dict "root" $ "number" $number) }}
{{- $port := include "rocketmq.brokerPort" (dict "root" $ "group" $group "number" $number) | int }}
{{- $name := printf "%s-%d-%s" $service $group $role }}
---
# What the broker registers. Its address stays when the pod gets a new one: clients keep a name's address for 30 s, and
# would go on trying a pod that is gone for as long.
apiVersion: v1
kind: Service
<< protected("{{ $name }}", "broker", ["midships/group: {{ $group | quote }}", "{{ $label }}"]) >>
spec:
  # A broker registers itself before it is ready.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq.fullName" $ }}
    midships/component: broker
    midships/group: {{ $group | quote }}
    {{ $label }}
  ports:
    - name: broker
      port: {{ $port }}
      targetPort: {{ $port }}
    - name: replication
      port: {{ add $port << replicationAbove >> }}
      targetPort: {{ add $port << replicationAbove >> }}
    - name: fast
      port: {{ sub $port << fastBelow >> }}
      targetPort: {{ sub $port << fastBelow >> }}
    - name: status
      port: {{ sub $port 1 }}
      targetPort: {{ sub $port 1 }}
---
apiVersion: apps/v1
kind: StatefulSet
<< protected("{{ $name }}", "broker", ["midships/group: {{ $group | quote }}", "{{ $label }}"], ["midships/template: {{ $digest }}"]) >>
spec:
  serviceName: {{ $service }}
  replicas: {{ ternary 0 1 $.Values.stopped }}
  updateStrategy:
    type: OnDelete
  {{- if eq $.Values.brokers.storage.mode "StorageClass" }}
  # A broker that leaves is a StatefulSet that is deleted: a rule keeps onScaleIn and onUninstall alike.
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Retain
    whenDeleted: {{ ternary "Delete" "Retain" (and (eq $.Values.brokers.storage.onUninstall "Delete") (eq $.Values.brokers.storage.onScaleIn "Delete")) }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" $ }}
      midships/component: broker
      midships/group: {{ $group | quote }}
      {{ $label }}
  template:
{{- include "rocketmq.brokerTemplate" (merge (dict "group" $group "number" $number) $) }}
<< claims("brokers") >>
{{- end }}
{{- end }}
{{- end }}
