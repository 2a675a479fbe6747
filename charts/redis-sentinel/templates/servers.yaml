{{- include "redis-sentinel@0.8.0.prepare" . -}}
{{/* The servers: a Service for clients, one for each pod, a headless one, a PodDisruptionBudget and a StatefulSet. Which of them is the
     master is for the Sentinels to say. */}}
{{/* The pod of a server, as its StatefulSet has it. */}}
{{- define "redis-sentinel@0.8.0.serverTemplate" }}
    metadata:
      labels:
        {{- include "redis-sentinel@0.8.0.podLabels" . | nindent 8 }}
        midships/component: server
        {{- if .Values.metrics.enabled }}
        midships/metrics: {{ include "redis-sentinel@0.8.0.fullName" . }}
        {{- end }}
        {{- with .Values.server.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # What the server reads only when it starts: a change of it is a change of the pod.
        midships/configuration: {{ include "redis-sentinel@0.8.0.configuration" (merge (dict "online" false) .) | sha256sum }}
        {{- with merge (dict) .Values.server.pod.annotations (include "redis-sentinel@0.8.0.scraped" . | fromYaml) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "redis-sentinel@0.8.0.podAccountAndNodes" (merge (dict "pod" $.Values.server.pod) $) }}
      {{- $security := dict "root" $ "overrides" $.Values.server.pod "user" 999 "group" 999 "hasVolumes" true }}
      {{- include "redis-sentinel@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "redis-sentinel@0.8.0.podSecurityContext" $security | nindent 8 }}
      {{- $exporterSignsIn := and .Values.metrics.enabled (include "redis-sentinel@0.8.0.passwordSecret" .) }}
      initContainers:
      {{- if eq .Values.persistence.storage.mode "HostPath" }}
        {{- include "redis-sentinel@0.8.0.ownerContainer" (merge (dict "resources" $.Values.server.resources "security" $security) $) | nindent 8 }}
      {{- end }}
        {{- include "redis-sentinel@0.8.0.programContainer"
            (merge (dict "resources" $.Values.server.resources "writesPassword" $exporterSignsIn "security" $security) $) |
            nindent 8 }}
        {{- range $.Values.server.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      {{- include "redis-sentinel@0.8.0.topologySpread" (merge (dict "constraints" $.Values.servers.topologySpread
              "isApart" (and $.Values.spreadOverNodes (eq $.Values.servers.antiAffinity "Soft") (not $.Values.server.pod.affinity))
              "peers" (list "midships/component: server") "spreadLabel" "midships/component: server") $) }}
      {{- $strict := $.Values.servers.antiAffinity }}
      {{- if $.Values.server.pod.affinity }}
      affinity:
        {{- toYaml $.Values.server.pod.affinity | nindent 8 }}
      {{- else if ne $strict "None" }}
      affinity:
        podAntiAffinity:
          {{- if eq $strict "Hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" $ }}
                  midships/component: server

          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" $ }}
                    midships/component: server

            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" $ }}
                    midships/component: server

      {{- end }}
      terminationGracePeriodSeconds: {{ default (include "redis-sentinel@0.8.0.stopSeconds" . | int) (int .Values.server.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: server
          image: {{ include "redis-sentinel@0.8.0.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
          command: ["/scripts/midships-pod", "run", "sentinel-server"]
          env:
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: MIDSHIPS_ROLE
              value: sentinel-server
            # As rendered, so that a pod notices when it was copied to another namespace.
            - name: MIDSHIPS_NAMESPACE
              value: {{ $.Release.Namespace | quote }}
            - name: MIDSHIPS_STATUS_PORT
              value: {{ int $.Values.statusPort | quote }}
            # For hook Jobs, whose values may be newer than the pod.
            - name: MIDSHIPS_KEEPS
              value: {{ ternary "nothing"
                  (ternary "append-only" "snapshots" (eq (include "redis-sentinel@0.8.0.hasAppendOnlyFile" .) "yes"))
                  (eq .Values.persistence.mode "None") }}
            {{- include "redis-sentinel@0.8.0.sentinelEnvironment" $ | nindent 12 }}
            {{- if .Values.logFiles.enabled }}
            - name: MIDSHIPS_LOG_FILE_BYTES
              value: {{ mul .Values.logFiles.sizeMegabytes 262144 | quote }}
            {{- end }}
            {{- with .Values.server.pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $.Values.server.pod.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            {{- if not $.Values.tls.enforced }}
            - name: redis
              containerPort: 6379
            {{- end }}
            {{- if $.Values.tls.secretName }}
            - name: tls
              containerPort: 6380
            {{- end }}
            - name: status
              containerPort: {{ int $.Values.statusPort }}
          startupProbe:
            httpGet:
              path: /alive
              port: status
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: {{ mul 5 (div (add (int .Values.server.pod.startupSeconds) 4) 5) }}
          readinessProbe:
            httpGet:
              path: /ready
              port: status
            {{- with $.Values.server.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 5 "timeoutSeconds" 5 "failureThreshold" 1) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 1
            {{- end }}
          livenessProbe:
            httpGet:
              path: /alive
              port: status
            {{- with $.Values.server.pod.livenessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "timeoutSeconds" 10 "failureThreshold" 18) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 18
            {{- end }}
          resources:
            {{- include "redis-sentinel@0.8.0.resources" .Values.server.resources | nindent 12 }}
          securityContext:
            {{- include "redis-sentinel@0.8.0.containerSecurityContext" $security | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /data
              {{- if eq .Values.persistence.storage.mode "HostPath" }}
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
            {{- if or $.Values.authentication.users $.Values.authentication.usersSecretName }}
            - name: midships-users
              mountPath: /config/users
              readOnly: true
            {{- end }}
            {{- with .Values.server.pod.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- if .Values.metrics.enabled }}
        {{- include "redis-sentinel@0.8.0.exporterContainer" (merge (dict "exporterSignsIn" $exporterSignsIn "security" $security) $) | nindent 8 }}
        {{- end }}
        {{- range $.Values.server.pod.sidecars }}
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
            sizeLimit: 64Mi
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
        {{- include "redis-sentinel@0.8.0.dataVolume" (merge (dict "hostPath" $.Values.persistence.storage.hostPath
                "mode" $.Values.persistence.storage.mode "size" $.Values.persistence.storage.size) $) }}
        {{- with .Values.server.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}

{{/* A digest of it, by which the hook program knows whether an upgrade changes it. */}}
{{- define "redis-sentinel@0.8.0.serverTemplateDigest" -}}
{{- include "redis-sentinel@0.8.0.serverTemplate" . | sha256sum }}
{{- end }}
{{- $full := include "redis-sentinel@0.8.0.fullName" . }}
{{- $name := printf "%s-server" $full }}
# Any server that has the data: for those who read. Who writes asks the Sentinels for the master.
apiVersion: v1
kind: Service
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "server" "name" $full) $) | nindent 2 }}
spec:
  selector:
    midships/cluster: {{ $full }}
    midships/component: server
  ports:
    {{- if not $.Values.tls.enforced }}
    - name: redis
      port: 6379
      targetPort: 6379
    {{- end }}
    {{- if $.Values.tls.secretName }}
    - name: tls
      port: 6380
      targetPort: 6380
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "server" "name" (print $name "-pods")) $) | nindent 2 }}
spec:
  clusterIP: None
  # Also before they are ready: that is when they look for the master.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $full }}
    midships/component: server
  ports:
    {{- if not $.Values.tls.enforced }}
    - name: redis
      port: 6379
      targetPort: 6379
    {{- end }}
    {{- if $.Values.tls.secretName }}
    - name: tls
      port: 6380
      targetPort: 6380
    {{- end }}
    - name: status
      port: {{ int $.Values.statusPort }}
{{- range $number := until (add (int .Values.servers.replicas) 1 | int) }}
---
# Before 6.2, its address is how others know the server: it outlives the pod. It is there for newer ones too, which may have been older.
apiVersion: v1
kind: Service
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "server" "name" (print $name "-" $number)) $) | nindent 2 }}
spec:
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $full }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $number }}
  ports:
    {{- if not $.Values.tls.enforced }}
    - name: redis
      port: 6379
      targetPort: 6379
    {{- end }}
    {{- if $.Values.tls.secretName }}
    - name: tls
      port: 6380
      targetPort: 6380
    {{- end }}
{{- end }}
{{- include "redis-sentinel@0.8.0.disruptionBudget" (merge (dict "component" "server" "name" $name "spare" (sub $.Values.servers.replicas $.Values.servers.minReplicas)) $) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict
          "annotations" (list (print "midships/template: " (include "redis-sentinel@0.8.0.serverTemplateDigest" .)))
          "component" "server" "name" $name "userAnnotations" (include "redis-sentinel@0.8.0.protectedAnnotations" $ | fromJson))
        $) | nindent 2 }}
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ ternary 0 (add (int .Values.servers.replicas) 1) $.Values.stopped }}
  # None waits for another one: it may be the one without which that is not ready.
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  {{- if eq .Values.persistence.storage.mode "StorageClass" }}
  persistentVolumeClaimRetentionPolicy:
    # The post-upgrade Job applies onScaleIn, and only to pods that were drained.
    whenScaled: Retain
    whenDeleted: {{ .Values.persistence.storage.onUninstall }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ $full }}
      midships/component: server
  template:
{{- include "redis-sentinel@0.8.0.serverTemplate" . }}
  {{- if eq $.Values.persistence.storage.mode "StorageClass" }}
  {{- include "redis-sentinel@0.8.0.claimTemplates" (merge (dict "accessMode" $.Values.persistence.storage.accessMode
          "className" $.Values.persistence.storage.className "size" $.Values.persistence.storage.size) $) | nindent 2 }}
  {{- end }}
