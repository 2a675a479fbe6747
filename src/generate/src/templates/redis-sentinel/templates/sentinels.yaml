{{/* The Sentinels: a Service for clients, one for each pod, a headless one, a PodDisruptionBudget and a StatefulSet. */}}
<% from "shared/guards" import protected %>
<% from "shared/macros" import affinity, claims, container_security, metadata, pod_start, tls_keys %>
<% from "shared/pods" import disruption_budget, init_containers, sidecars %>
<% from "shared/pod-program" import program, program_volume %>
<% from "macros" import environment, exporter, owner, passwords, probes, run_program, sentinel_ports, status_port %>
<% from "shared/redis-access" import users_mount, users_volume %>
{{/* The pod of a Sentinel, as its StatefulSet has it. */}}
{{- define "<< chart >>.sentinelTemplate" }}
    {{- $scraped := and .Values.metrics.enabled (or .Values.sentinels.metrics .Values.alerts.enabled) }}
    {{- $exporterSignsIn := and $scraped (include "<< chart >>.passwordSecret" .) }}
    metadata:
      labels:
        {{- include "<< chart >>.podLabels" . | nindent 8 }}
        midships/component: sentinel
        {{- if $scraped }}
        midships/metrics: {{ include "<< chart >>.fullName" . }}
        {{- end }}
        {{- with .Values.sentinels.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # What a Sentinel reads only when it starts: a change of it is a change of the pod.
        midships/configuration: {{ list (include "<< chart >>.quorum" .) .Values.sentinels.downAfterMilliseconds .Values.sentinels.failoverTimeoutMilliseconds .Values.sentinels.parallelSyncs .Values.tls.enforced | toJson | sha256sum }}
        {{- with merge (dict) .Values.sentinels.pod.annotations (ternary (dict) (include "<< chart >>.scraped" . | fromYaml) (not $scraped)) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
<< pod_start("sentinels", "sentinel", user, user) >>
      initContainers:
      {{- if eq .Values.sentinels.storage.mode "HostPath" }}
<< owner("sentinels") >>
      {{- end }}
<< program("sentinels.resources", "$exporterSignsIn") >>
<< init_containers("sentinels", own=true) >>
<< affinity("sentinels", ["midships/component: sentinel"]) >>
      terminationGracePeriodSeconds: 30
      containers:
        - name: sentinel
          image: {{ include "<< chart >>.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
<< run_program("sentinel") >>
<< environment() >>
          ports:
<< sentinel_ports(12, of_service=false) >>
<< status_port(12, of_service=false, role="sentinel") >>
<< probes("sentinels", 2, 60, 3, 5, 6) >>
          resources:
            {{- include "<< chart >>.resources" .Values.sentinels.resources | nindent 12 }}
<< container_security(10) >>
          volumeMounts:
            - name: data
              mountPath: /data
              {{- if eq .Values.sentinels.storage.mode "HostPath" }}
              subPathExpr: "{{ .Release.Namespace }}/$(MIDSHIPS_POD_NAME)"
              {{- end }}
            - name: run
              mountPath: /run/redis
            - name: temporary
              mountPath: /tmp
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: configuration
              mountPath: /config/server
              readOnly: true
<< users_mount() >>
            {{- if include "<< chart >>.passwordSecret" . }}
            - name: password
              mountPath: /config/password
              readOnly: true
            {{- end }}
            {{- if .Values.tls.secretName }}
            - name: certificates
              mountPath: /config/tls
              readOnly: true
            {{- end }}
        {{- if $scraped }}
<< exporter() >>
        {{- end }}
<< sidecars("sentinels") >>
      volumes:
        # In memory: the password stands there too.
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: 4Mi
        - name: temporary
          emptyDir:
            sizeLimit: 16Mi
<< program_volume() >>
        - name: configuration
          configMap:
            name: {{ include "<< chart >>.fullName" . }}-configuration
<< passwords() >>
<< users_volume() >>
        {{- with .Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            defaultMode: {{ $security.secretMode }}
<< tls_keys(12) >>
        {{- end }}
        {{- if eq .Values.sentinels.storage.mode "HostPath" }}
        - name: data
          hostPath:
            path: {{ .Values.sentinels.storage.hostPath | quote }}
            type: DirectoryOrCreate
        {{- end }}
{{- end }}

{{/* A digest of it, by which the hook program knows whether an upgrade changes it. */}}
{{- define "<< chart >>.sentinelTemplateDigest" -}}
{{- include "<< chart >>.sentinelTemplate" . | sha256sum }}
{{- end }}
{{- $full := include "<< chart >>.fullName" . }}
{{- $name := printf "%s-sentinel" $full }}
# For clients, which ask here for the master.
apiVersion: v1
kind: Service
<< metadata("{{ $name }}", "sentinel") >>
spec:
  selector:
    midships/cluster: {{ $full }}
    midships/component: sentinel
  ports:
<< sentinel_ports(4) >>
---
apiVersion: v1
kind: Service
<< metadata("{{ $name }}-pods", "sentinel") >>
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $full }}
    midships/component: sentinel
  ports:
<< sentinel_ports(4) >>
<< status_port(4, role="sentinel") >>
{{- range $number := until (int .Values.sentinels.count) }}
---
# Before 6.2, its address is how others know the Sentinel: it outlives the pod.
apiVersion: v1
kind: Service
<< metadata("{{ $name }}-{{ $number }}", "sentinel") >>
spec:
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $full }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $number }}
  ports:
<< sentinel_ports(4) >>
{{- end }}
<< disruption_budget("{{ $name }}", "sentinel", "div (sub $.Values.sentinels.count 1) 2 | min (sub $.Values.sentinels.count $.Values.sentinels.quorum)") >>
---
apiVersion: apps/v1
kind: StatefulSet
<< protected("{{ $name }}", "sentinel", [], ['midships/template: {{ include "' ~ chart ~ '.sentinelTemplateDigest" . }}']) >>
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ ternary 0 (int .Values.sentinels.count) $.Values.stopped }}
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  {{- if eq .Values.sentinels.storage.mode "StorageClass" }}
  persistentVolumeClaimRetentionPolicy:
    # The post-upgrade Job applies onScaleIn, and only to pods that were drained.
    whenScaled: Retain
    whenDeleted: {{ .Values.sentinels.storage.onUninstall }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ $full }}
      midships/component: sentinel
  template:
{{- include "<< chart >>.sentinelTemplate" . }}
<< claims("sentinels") >>
