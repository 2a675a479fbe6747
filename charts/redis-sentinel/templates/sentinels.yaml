{{- include "redis-sentinel@0.8.0.prepare" . -}}
{{/* The Sentinels: a Service for clients, one for each pod, a headless one, a PodDisruptionBudget and a StatefulSet. */}}
{{/* The pod of a Sentinel, as its StatefulSet has it. */}}
{{- define "redis-sentinel@0.8.0.sentinelTemplate" }}
    {{- $scraped := and .Values.metrics.enabled (or .Values.sentinels.metrics .Values.alerts.enabled) }}
    {{- $exporterSignsIn := and $scraped (include "redis-sentinel@0.8.0.passwordSecret" .) }}
    metadata:
      labels:
        {{- include "redis-sentinel@0.8.0.podLabels" . | nindent 8 }}
        midships/component: sentinel
        {{- if $scraped }}
        midships/metrics: {{ include "redis-sentinel@0.8.0.fullName" . }}
        {{- end }}
        {{- with .Values.sentinels.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # What a Sentinel reads only when it starts: a change of it is a change of the pod.
        midships/configuration: {{ list (include "redis-sentinel@0.8.0.quorum" .) .Values.sentinels.downAfterMilliseconds
            .Values.sentinels.failoverTimeoutMilliseconds .Values.sentinels.parallelSyncs .Values.tls.enforced | toJson |
            sha256sum }}
        {{- with merge (dict) .Values.sentinels.pod.annotations (ternary (dict) (include "redis-sentinel@0.8.0.scraped" . | fromYaml) (not $scraped)) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "redis-sentinel@0.8.0.podAccountAndNodes" (merge (dict "pod" $.Values.sentinels.pod) $) }}
      {{- include "redis-sentinel@0.8.0.topologySpread" (merge (dict "constraints" $.Values.sentinels.pod.topologySpread
              "isApart" (and $.Values.spreadOverNodes (eq $.Values.sentinels.pod.antiAffinity "Soft") (not $.Values.sentinels.pod.affinity))
              "peers" (list "midships/component: sentinel") "spreadLabel" "midships/component: sentinel") $) }}
      {{- $security := dict "root" $ "overrides" $.Values.sentinels.pod "user" 999 "group" 999 "hasVolumes" true }}
      {{- include "redis-sentinel@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "redis-sentinel@0.8.0.podSecurityContext" $security | nindent 8 }}
      initContainers:
      {{- if eq .Values.sentinels.storage.mode "HostPath" }}
        {{- include "redis-sentinel@0.8.0.ownerContainer" (merge (dict "resources" $.Values.sentinels.resources "security" $security) $) | nindent 8 }}
      {{- end }}
        {{- include "redis-sentinel@0.8.0.programContainer"
            (merge (dict "resources" $.Values.sentinels.resources "writesPassword" $exporterSignsIn "security" $security) $) |
            nindent 8 }}
        {{- range $.Values.sentinels.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      {{- include "redis-sentinel@0.8.0.affinity" (merge (dict "peers" "midships/component: sentinel" "pod" $.Values.sentinels.pod) $) }}
      terminationGracePeriodSeconds: 30
      containers:
        - name: sentinel
          image: {{ include "redis-sentinel@0.8.0.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
          command: ["/scripts/midships-pod", "run", "sentinel"]
          env:
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: MIDSHIPS_ROLE
              value: sentinel
            # As rendered, so that a pod notices when it was copied to another namespace.
            - name: MIDSHIPS_NAMESPACE
              value: {{ $.Release.Namespace | quote }}
            - name: MIDSHIPS_STATUS_PORT
              value: {{ add1 $.Values.statusPort | quote }}
            {{- include "redis-sentinel@0.8.0.sentinelEnvironment" $ | nindent 12 }}
          ports:
            {{- if not $.Values.tls.enforced }}
            - name: sentinel
              containerPort: 26379
            {{- end }}
            {{- if $.Values.tls.secretName }}
            - name: sentinel-tls
              containerPort: 26380
            {{- end }}
            - name: status
              containerPort: {{ add1 $.Values.statusPort }}
          startupProbe:
            httpGet:
              path: /alive
              port: status
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: {{ mul 2 60 }}
          readinessProbe:
            httpGet:
              path: /ready
              port: status
            {{- with $.Values.sentinels.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 5 "timeoutSeconds" 5 "failureThreshold" 3) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
            {{- end }}
          livenessProbe:
            httpGet:
              path: /alive
              port: status
            {{- with $.Values.sentinels.pod.livenessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "timeoutSeconds" 5 "failureThreshold" 6) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            {{- end }}
          resources:
            {{- include "redis-sentinel@0.8.0.resources" .Values.sentinels.resources | nindent 12 }}
          securityContext:
            {{- include "redis-sentinel@0.8.0.containerSecurityContext" $security | nindent 12 }}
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
            {{- if or $.Values.authentication.users $.Values.authentication.usersSecretName }}
            - name: midships-users
              mountPath: /config/users
              readOnly: true
            {{- end }}
            {{- if include "redis-sentinel@0.8.0.passwordSecret" . }}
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
        {{- include "redis-sentinel@0.8.0.exporterContainer" (merge (dict "exporterSignsIn" $exporterSignsIn "security" $security) $) | nindent 8 }}
        {{- end }}
        {{- range $.Values.sentinels.pod.sidecars }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        # In memory: the password stands there too.
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: 4Mi
        - name: temporary
          emptyDir:
            sizeLimit: 16Mi
        - name: scripts
          emptyDir:
            sizeLimit: 128Mi
        - name: configuration
          configMap:
            name: {{ include "redis-sentinel@0.8.0.fullName" . }}-configuration
        {{- include "redis-sentinel@0.8.0.passwordVolume" (merge (dict "security" $security) $) }}
        {{- include "redis-sentinel@0.8.0.usersVolume" (merge (dict "security" $security) $) }}
        {{- with .Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            defaultMode: {{ $security.secretMode }}
            items:
              - key: ca.crt
                path: ca.crt
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key

        {{- end }}
        {{- if eq .Values.sentinels.storage.mode "HostPath" }}
        - name: data
          hostPath:
            path: {{ .Values.sentinels.storage.hostPath | quote }}
            type: DirectoryOrCreate
        {{- end }}
{{- end }}

{{/* A digest of it, by which the hook program knows whether an upgrade changes it. */}}
{{- define "redis-sentinel@0.8.0.sentinelTemplateDigest" -}}
{{- include "redis-sentinel@0.8.0.sentinelTemplate" . | sha256sum }}
{{- end }}
{{- $full := include "redis-sentinel@0.8.0.fullName" . }}
{{- $name := printf "%s-sentinel" $full }}
# For clients, which ask here for the master.
apiVersion: v1
kind: Service
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "sentinel" "name" $name) $) | nindent 2 }}
spec:
  selector:
    midships/cluster: {{ $full }}
    midships/component: sentinel
  ports:
    {{- if not $.Values.tls.enforced }}
    - name: sentinel
      port: 26379
      targetPort: 26379
    {{- end }}
    {{- if $.Values.tls.secretName }}
    - name: sentinel-tls
      port: 26380
      targetPort: 26380
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "sentinel" "name" (print $name "-pods")) $) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $full }}
    midships/component: sentinel
  ports:
    {{- if not $.Values.tls.enforced }}
    - name: sentinel
      port: 26379
      targetPort: 26379
    {{- end }}
    {{- if $.Values.tls.secretName }}
    - name: sentinel-tls
      port: 26380
      targetPort: 26380
    {{- end }}
    - name: status
      port: {{ add1 $.Values.statusPort }}
{{- range $number := until (int .Values.sentinels.count) }}
---
# Before 6.2, its address is how others know the Sentinel: it outlives the pod.
apiVersion: v1
kind: Service
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "sentinel" "name" (print $name "-" $number)) $) | nindent 2 }}
spec:
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $full }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $number }}
  ports:
    {{- if not $.Values.tls.enforced }}
    - name: sentinel
      port: 26379
      targetPort: 26379
    {{- end }}
    {{- if $.Values.tls.secretName }}
    - name: sentinel-tls
      port: 26380
      targetPort: 26380
    {{- end }}
{{- end }}
{{- include "redis-sentinel@0.8.0.disruptionBudget" (merge (dict "component" "sentinel" "name" $name
        "spare" (div (sub $.Values.sentinels.count 1) 2 | min (sub $.Values.sentinels.count $.Values.sentinels.quorum))) $) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict
          "annotations" (list (print "midships/template: " (include "redis-sentinel@0.8.0.sentinelTemplateDigest" .)))
          "component" "sentinel" "name" $name "userAnnotations" (include "redis-sentinel@0.8.0.protectedAnnotations" $ | fromJson))
        $) | nindent 2 }}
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
{{- include "redis-sentinel@0.8.0.sentinelTemplate" . }}
  {{- if eq $.Values.sentinels.storage.mode "StorageClass" }}
  {{- include "redis-sentinel@0.8.0.claimTemplates" (merge (dict "accessMode" $.Values.sentinels.storage.accessMode
          "className" $.Values.sentinels.storage.className "size" $.Values.sentinels.storage.size) $) | nindent 2 }}
  {{- end }}
