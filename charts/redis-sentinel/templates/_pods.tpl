{{/* The affinity of a pod with the values $.pod, or anti-affinity to the pods with the label $.peers. */}}
{{- define "redis-sentinel@0.8.0.affinity" }}
      {{- $strict := $.pod.antiAffinity }}
      {{- if $.pod.affinity }}
      affinity:
        {{- toYaml $.pod.affinity | nindent 8 }}
      {{- else if ne $strict "None" }}
      affinity:
        podAntiAffinity:
          {{- if eq $strict "Hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" $ }}
                  {{ $.peers }}

          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" $ }}
                    {{ $.peers }}

          {{- end }}
      {{- end }}
{{- end }}

{{/* The volumeClaimTemplates of a StatefulSet. */}}
{{- define "redis-sentinel@0.8.0.claimTemplates" -}}
volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: data
      labels:
        midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" $ }}
    spec:
      accessModes:
        - {{ $.accessMode }}
      {{- with $.className }}
      storageClassName: {{ trimPrefix "-" . | quote }}
      {{- end }}
      resources:
        requests:
          storage: {{ $.size }}
{{- end }}

{{/* The data volume of a pod without a PVC. */}}
{{- define "redis-sentinel@0.8.0.dataVolume" }}
        {{- if eq $.mode "EmptyDir" }}
        - name: data
          emptyDir:
            sizeLimit: {{ $.size }}
        {{- else if eq $.mode "HostPath" }}
        - name: data
          hostPath:
            path: {{ $.hostPath | quote }}
            type: DirectoryOrCreate
        {{- end }}
{{- end }}

{{/* The PodDisruptionBudget of a component that can lose $.spare pods. */}}
{{- define "redis-sentinel@0.8.0.disruptionBudget" }}
{{- if $.Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" $ | nindent 2 }}
spec:
  maxUnavailable: {{ $.spare | min $.Values.podDisruptionBudget.maxUnavailable | max 1 }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" $ }}
      midships/component: {{ $.component }}
      {{- range $.labels }}
      {{ . }}
      {{- end }}
{{- end }}
{{- end }}

{{/* The exporter sidecar of a server or Sentinel. */}}
{{- define "redis-sentinel@0.8.0.exporterContainer" -}}
# By the socket, which needs no TLS and which nobody else reaches.
- name: metrics
  image: {{ include "redis-sentinel@0.8.0.image" (dict "root" . "image" .Values.metrics.image) | quote }}
  imagePullPolicy: {{ .Values.metrics.image.pullPolicy }}
  env:
    - name: REDIS_ADDR
      value: unix:///run/redis/redis.sock
    - name: REDIS_EXPORTER_WEB_LISTEN_ADDRESS
      value: ":9121"
    # Whoever reaches it may name keys that it looks at.
    - name: REDIS_EXPORTER_DISABLE_EXPORTING_KEY_VALUES
      value: "true"
    {{- if not (regexMatch `^v1\.([0-7]?[0-9]|8[0-2])\.` .Values.metrics.image.tag) }}
    - name: REDIS_EXPORTER_DISABLE_SCRAPE_ENDPOINT
      value: "true"
    {{- end }}
    {{- if $.exporterSignsIn }}
    - name: REDIS_PASSWORD_FILE
      value: /run/redis/exporter.json
    {{- end }}
  ports:
    - name: metrics
      containerPort: 9121
  readinessProbe:
    tcpSocket:
      port: 9121
    periodSeconds: 5
  livenessProbe:
    httpGet:
      # By the former it reads its password anew.
      path: {{ if $.exporterSignsIn }}/-/reload{{ else }}/health{{ end }}
      port: 9121
    timeoutSeconds: 10
    periodSeconds: 10
    failureThreshold: 6
  resources:
    {{- include "redis-sentinel@0.8.0.resources" .Values.metrics.resources | nindent 4 }}
  securityContext:
    {{- include "redis-sentinel@0.8.0.containerSecurityContext" $.security | nindent 4 }}
  volumeMounts:
    - name: run
      mountPath: /run/redis
      readOnly: true
{{- end }}

{{/* The init container that gives a HostPath directory to the user of the server. */}}
{{- define "redis-sentinel@0.8.0.ownerContainer" -}}
# The kubelet makes the directory for root; only root may hand it over to the user of the server.
- name: owner
  image: {{ include "redis-sentinel@0.8.0.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
  imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
  command: ["/midships-pod"]
  args: ["own", "{{ coalesce $.security.container.runAsUser $.security.pod.runAsUser 999 | int64 }}:{{ coalesce
      $.security.container.runAsGroup $.security.pod.runAsGroup 999 | int64 }}"]
  env:
    - name: MIDSHIPS_POD_NAME
      valueFrom:
        fieldRef:
          fieldPath: metadata.name
  resources:
    {{- include "redis-sentinel@0.8.0.resources" $.resources | nindent 4 }}
  securityContext:
    runAsNonRoot: false
    runAsUser: 0
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop:
        - ALL
      add:
        - CHOWN
  volumeMounts:
    - name: data
      mountPath: /data
      subPathExpr: "{{ $.Release.Namespace }}/$(MIDSHIPS_POD_NAME)"
{{- end }}

{{/* The volume with the password, if there is one. */}}
{{- define "redis-sentinel@0.8.0.passwordVolume" }}
        {{- with include "redis-sentinel@0.8.0.passwordSecret" . }}
        # The previous password is there while clients may still show it.
        - name: password
          projected:
            defaultMode: {{ $.security.secretMode }}
            sources:
              - secret:
                  name: {{ . | quote }}
                  items:
                    - key: {{ include "redis-sentinel@0.8.0.passwordKey" $ | quote }}
                      path: password
              - secret:
                  name: {{ . | quote }}
                  optional: true
                  items:
                    - key: {{ printf "previous-%s" (include "redis-sentinel@0.8.0.passwordKey" $) | quote }}
                      path: previous-password
        {{- end }}
{{- end }}

{{/* The account, network and nodes of a pod with the values $.pod. */}}
{{- define "redis-sentinel@0.8.0.podAccountAndNodes" }}
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ with $.Values.serviceAccount.name }}{{ quote . }}{{ else }}{{ include "redis-sentinel@0.8.0.fullName" $ }}{{ end }}
      automountServiceAccountToken: {{ not (not $.hasToken) }}
      enableServiceLinks: false
      {{- if $.pod.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      {{- with $.pod.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with $.pod.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.pod.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}

{{/* The init container that copies the pod program into the volume `scripts`. */}}
{{- define "redis-sentinel@0.8.0.programContainer" -}}
- name: program
  image: {{ include "redis-sentinel@0.8.0.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
  imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
  command: ["/midships-pod"]
  args: ["place", "/scripts"]
  terminationMessagePolicy: FallbackToLogsOnError
  resources:
    {{- include "redis-sentinel@0.8.0.resources" $.resources | nindent 4 }}
  securityContext:
    {{- include "redis-sentinel@0.8.0.containerSecurityContext" $.security | nindent 4 }}
  volumeMounts:
    - name: scripts
      mountPath: /scripts
    {{- if $.writesPassword }}
    - name: run
      mountPath: /run/redis
    - name: password
      mountPath: /config/password
      readOnly: true
    {{- end }}
{{- end }}

{{/* What the pod program of servers and Sentinels reads about the release. */}}
{{- define "redis-sentinel@0.8.0.sentinelEnvironment" -}}
- name: MIDSHIPS_DOMAIN
  value: {{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
- name: MIDSHIPS_MASTER_NAME
  value: {{ .Values.masterName | quote }}
- name: MIDSHIPS_ANNOUNCES
  value: {{ ternary "names" "addresses" (include "redis-sentinel@0.8.0.implied" . | fromYaml).hasSentinelNames }}
# Until a failover must have come about, if one can.
- name: MIDSHIPS_PATIENCE_SECONDS
  value: {{ add 30 (div (int .Values.sentinels.downAfterMilliseconds) 1000) | quote }}
{{- end }}

{{/* The constraints that spread a component over zones, and the user's $.constraints for the pods with $.peers. */}}
{{- define "redis-sentinel@0.8.0.topologySpread" }}
      {{- $isApart := $.isApart }}
      {{- range $.constraints }}
      {{- $isApart = and $isApart (not (and (eq .topologyKey "kubernetes.io/hostname") (eq .whenUnsatisfiable "DoNotSchedule"))) }}
      {{- end }}
      {{- if or $isApart ($.Values.zones).enabled $.constraints }}
      topologySpreadConstraints:
        {{- if and ($.Values.zones).enabled (not $.isStateless) }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: {{ $.Values.zones.count | default 3 | int }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" $ }}
              {{- range list $.spreadLabel $.copiesLabel | compact }}
              {{ . }}
              {{- end }}
        {{- end }}
        {{- if and ($.Values.zones).enabled (or $.isStateless $.copiesLabel) }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" $ }}
              {{- range list $.spreadLabel }}
              {{ . }}
              {{- end }}
        {{- end }}
        {{- if $isApart }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" $ }}
              {{- range concat $.peers (list $.copiesLabel) | compact | uniq }}
              {{ . }}
              {{- end }}
        {{- end }}
        {{- range $.constraints }}
        {{- if and ($.Values.zones).enabled (eq .topologyKey "topology.kubernetes.io/zone") }}{{ continue }}{{ end }}
        - topologyKey: {{ .topologyKey | quote }}
          maxSkew: {{ int .maxSkew }}
          whenUnsatisfiable: {{ .whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" $ }}
              {{- range $.peers }}
              {{ . }}
              {{- end }}
        {{- end }}
      {{- end }}
{{- end }}

{{/* The volume with the ACL users and their passwords. */}}
{{- define "redis-sentinel@0.8.0.usersVolume" }}
        {{- if or $.Values.authentication.users $.Values.authentication.usersSecretName }}
        # Optional, so that one missing Secret does not stop the server for all users.
        - name: midships-users
          projected:
            defaultMode: {{ $.security.secretMode }}
            sources:
              {{- with $.Values.authentication.usersSecretName }}
              - secret:
                  name: {{ quote . }}
                  optional: true
              {{- end }}
              {{- range $.Values.authentication.users }}
              {{- if ne .secretName $.Values.authentication.usersSecretName }}
              - secret:
                  name: {{ .secretName | quote }}
                  optional: true
                  items:
                    - key: {{ .secretKey | default "password" | quote }}
                      path: current/{{ .name }}
                    - key: previous-{{ .secretKey | default "password" }}
                      path: previous/{{ .name }}
              {{- end }}
              {{- end }}
        {{- end }}
{{- end }}
