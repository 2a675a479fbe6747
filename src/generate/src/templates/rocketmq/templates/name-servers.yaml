{{/* The name servers: a headless Service, a PodDisruptionBudget and a StatefulSet. */}}
<% from "shared/pods" import disruption_budget %>
<% from "shared/guards" import protected %>
<% from "shared/macros" import metadata, container_security, pod_start, affinity, claims %>
<% from "macros" import before, environment, mounts, probes, run_program, status_port, volumes %>
{{/* The pod of a name server, as its StatefulSet has it. */}}
{{- define "rocketmq.nameServerTemplate" }}
    metadata:
      labels:
        {{- include "rocketmq.podLabels" . | nindent 8 }}
        midships/component: name-server
        midships/checks-defaults: "true"
        {{- with .Values.nameServers.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.nameServers.pod.annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
<< pod_start("nameServers", "name-server", 3000, 3000) >>
<< before("nameServers") >>
<< affinity("nameServers", ["midships/component: name-server"]) >>
      terminationGracePeriodSeconds: {{ default << shutdown >> (int .Values.nameServers.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: name-server
          image: {{ include "rocketmq.image" (dict "root" . "image" .Values.nameServers.image) | quote }}
          imagePullPolicy: {{ .Values.nameServers.image.pullPolicy }}
<< run_program("nameServers", "name-server", nameServerPort) >>
            {{- with .Values.nameServers.configuration }}
            {{- $lines := list }}
            {{- range $key, $value := . }}
            {{- $lines = append $lines (print $key "=" (ternary $value (toJson $value) (kindIs "string" $value))) }}
            {{- end }}
            - name: MIDSHIPS_CONFIGURATION
              value: {{ join "\n" $lines | replace "\\" "\\\\" | replace "$" "$$" | quote }}
            {{- end }}
<< environment("nameServers") >>
          ports:
            - name: name-server
              containerPort: << nameServerPort >>
<< status_port(nameServerPort) >>
<< probes("nameServers") >>
          resources:
            {{- include "rocketmq.resources" .Values.nameServers.resources | nindent 12 }}
<< container_security(10) >>
<< mounts("nameServers") >>
<< volumes("nameServers") >>
{{- end }}
{{- if eq .Values.nameServers.source "Own" }}
{{- $name := printf "%s-name-server" (include "rocketmq.fullName" .) }}
apiVersion: v1
kind: Service
<< metadata("{{ $name }}", "name-server") >>
spec:
  clusterIP: None
  # Brokers and clients keep a server's name over its restarts.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq.fullName" . }}
    midships/component: name-server
  ports:
    - name: name-server
      port: << nameServerPort >>
      targetPort: << nameServerPort >>
<< disruption_budget("{{ $name }}", "name-server", "sub $.Values.nameServers.count 1") >>
---
apiVersion: apps/v1
kind: StatefulSet
<< protected("{{ $name }}", "name-server", [], ["midships/template: {{ include \"rocketmq.nameServerTemplate\" . | sha256sum }}"]) >>
spec:
  serviceName: {{ $name }}
  replicas: {{ ternary 0 (int .Values.nameServers.count) $.Values.stopped }}
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  {{- if eq .Values.nameServers.storage.mode "StorageClass" }}
  persistentVolumeClaimRetentionPolicy:
    # The post-upgrade Job applies onScaleIn, and only to pods that were drained.
    whenScaled: Retain
    whenDeleted: {{ .Values.nameServers.storage.onUninstall }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" . }}
      midships/component: name-server
  template:
{{- include "rocketmq.nameServerTemplate" . }}
<< claims("nameServers") >>
{{- end }}
