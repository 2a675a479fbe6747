{{- include "redis@0.8.0.prepare" . -}}
{{/* The server: a Service for clients, a headless one of the pod, and a StatefulSet of one. A budget would have nothing to say: with
     one pod it could only forbid that a node is drained. */}}
{{/* The pod of the server, as its StatefulSet has it. */}}
{{- define "redis@0.8.0.serverTemplate" }}
    metadata:
      labels:
        {{- include "redis@0.8.0.podLabels" . | nindent 8 }}
        midships/component: server
        {{- if .Values.metrics.enabled }}
        midships/metrics: {{ include "redis@0.8.0.fullName" . }}
        {{- end }}
        {{- with .Values.server.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # What the server reads only when it starts: a change of it is a change of the pod.
        midships/configuration: {{ include "redis@0.8.0.configuration" (merge (dict "online" false) .) | sha256sum }}
        {{- with merge (dict) .Values.server.pod.annotations (include "redis@0.8.0.scraped" . | fromYaml) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "redis@0.8.0.podAccountAndNodes" (merge (dict "pod" $.Values.server.pod) $) }}
      {{- $security := dict "root" $ "overrides" $.Values.server.pod "user" 999 "group" 999 "hasVolumes" true }}
      {{- include "redis@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "redis@0.8.0.podSecurityContext" $security | nindent 8 }}
      {{- $exporterSignsIn := and .Values.metrics.enabled (include "redis@0.8.0.passwordSecret" .) }}
      initContainers:
      {{- if eq .Values.persistence.storage.mode "HostPath" }}
        {{- include "redis@0.8.0.ownerContainer" (merge (dict "resources" $.Values.server.resources "security" $security) $) | nindent 8 }}
      {{- end }}
        {{- include "redis@0.8.0.programContainer" (merge (dict "resources" $.Values.server.resources "writesPassword" $exporterSignsIn "security" $security) $) | nindent 8 }}
        {{- range $.Values.server.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      {{- with .Values.server.pod.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      terminationGracePeriodSeconds: {{ default (include "redis@0.8.0.stopSeconds" . | int) (int .Values.server.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: server
          image: {{ include "redis@0.8.0.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
          command: ["/scripts/midships-pod", "run", "standalone"]
          env:
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: MIDSHIPS_ROLE
              value: standalone
            # As rendered, so that a pod notices when it was copied to another namespace.
            - name: MIDSHIPS_NAMESPACE
              value: {{ $.Release.Namespace | quote }}
            - name: MIDSHIPS_STATUS_PORT
              value: {{ int $.Values.statusPort | quote }}
            # For hook Jobs, whose values may be newer than the pod.
            - name: MIDSHIPS_KEEPS
              value: {{ ternary "nothing" (ternary "append-only" "snapshots" (eq (include "redis@0.8.0.hasAppendOnlyFile" .) "yes")) (eq .Values.persistence.mode "None") }}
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
            {{- with $.Values.server.pod.livenessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "timeoutSeconds" 10 "failureThreshold" 18) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 18
            {{- end }}
          resources:
            {{- include "redis@0.8.0.resources" .Values.server.resources | nindent 12 }}
          securityContext:
            {{- include "redis@0.8.0.containerSecurityContext" $security | nindent 12 }}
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
            {{- if include "redis@0.8.0.passwordSecret" . }}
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
        {{- include "redis@0.8.0.exporterContainer" (merge (dict "exporterSignsIn" $exporterSignsIn "security" $security) $) | nindent 8 }}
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
            name: {{ include "redis@0.8.0.fullName" . }}-configuration
        {{- include "redis@0.8.0.passwordVolume" (merge (dict "security" $security) $) }}
        {{- include "redis@0.8.0.usersVolume" (merge (dict "security" $security) $) }}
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
        {{- include "redis@0.8.0.dataVolume" (merge (dict "hostPath" $.Values.persistence.storage.hostPath
                "mode" $.Values.persistence.storage.mode "size" $.Values.persistence.storage.size) $) }}
        {{- with .Values.server.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}

{{/* A digest of it, by which the hook program knows whether an upgrade changes it. */}}
{{- define "redis@0.8.0.serverTemplateDigest" -}}
{{- include "redis@0.8.0.serverTemplate" . | sha256sum }}
{{- end }}
{{- $name := printf "%s-server" (include "redis@0.8.0.fullName" .) }}
apiVersion: v1
kind: Service
metadata:
  {{- include "redis@0.8.0.metadata" (merge (dict "component" "server" "name" (include "redis@0.8.0.fullName" $)) $) | nindent 2 }}
spec:
  selector:
    midships/cluster: {{ include "redis@0.8.0.fullName" . }}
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
  {{- include "redis@0.8.0.metadata" (merge (dict "component" "server" "name" $name) $) | nindent 2 }}
spec:
  clusterIP: None
  # Operations reach a server that loads its data too.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "redis@0.8.0.fullName" . }}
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
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "redis@0.8.0.metadata" (merge (dict
          "annotations" (list (print "midships/template: " (include "redis@0.8.0.serverTemplateDigest" .))) "component" "server"
          "name" $name "userAnnotations" (include "redis@0.8.0.protectedAnnotations" $ | fromJson)) $) | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ ternary 0 1 $.Values.stopped }}
  updateStrategy:
    type: OnDelete
  {{- if eq .Values.persistence.storage.mode "StorageClass" }}
  persistentVolumeClaimRetentionPolicy:
    # The only scale-in is a stop.
    whenScaled: Retain
    whenDeleted: {{ .Values.persistence.storage.onUninstall }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ include "redis@0.8.0.fullName" . }}
      midships/component: server
  template:
{{- include "redis@0.8.0.serverTemplate" . }}
  {{- if eq $.Values.persistence.storage.mode "StorageClass" }}
  {{- include "redis@0.8.0.claimTemplates" (merge (dict "accessMode" $.Values.persistence.storage.accessMode
          "className" $.Values.persistence.storage.className "size" $.Values.persistence.storage.size) $) | nindent 2 }}
  {{- end }}
