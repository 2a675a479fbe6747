{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* The StatefulSet of the nodes, with its ServiceAccount and PodDisruptionBudget. */}}
{{- define "rabbitmq@0.8.0.serverTemplate" }}
    metadata:
      labels:
        {{- include "rabbitmq@0.8.0.podLabels" . | nindent 8 }}
        midships/component: server
        {{- if .Values.metrics.enabled }}
        midships/metrics: {{ include "rabbitmq@0.8.0.fullName" . }}
        {{- end }}
        {{- with .Values.server.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- $checksum := dict "midships/configuration" (include "rabbitmq@0.8.0.configuration" . | sha256sum) }}
        {{- $defaults := set (include "rabbitmq@0.8.0.scrapeAnnotations" . | fromYaml) "kubectl.kubernetes.io/default-container" "rabbitmq" }}
        {{- merge $checksum .Values.server.pod.annotations $defaults | toYaml | nindent 8 }}
    spec:
      {{- include "rabbitmq@0.8.0.podAccountAndNodes" (merge (dict "pod" $.Values.server.pod) $) }}
      {{- include "rabbitmq@0.8.0.topologySpread" (merge (dict "constraints" $.Values.server.pod.topologySpread
              "isApart" (and $.Values.spreadOverNodes (eq $.Values.server.pod.antiAffinity "Soft") (not $.Values.server.pod.affinity))
              "peers" (list "midships/component: server") "spreadLabel" "midships/component: server") $) }}
      {{- $security := dict "root" $ "overrides" $.Values.server.pod "user" 999 "group" 999 "hasVolumes" true }}
      {{- include "rabbitmq@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "rabbitmq@0.8.0.podSecurityContext" $security | nindent 8 }}
      {{- include "rabbitmq@0.8.0.affinity" (merge (dict "peers" "midships/component: server" "pod" $.Values.server.pod) $) }}
      terminationGracePeriodSeconds: {{ include "rabbitmq@0.8.0.stopSeconds" . }}
      {{- if $.Values.server.pod.initContainers }}
      initContainers:
      {{- end }}
        {{- range $.Values.server.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      containers:
        - name: rabbitmq
          image: {{ include "rabbitmq@0.8.0.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
          command: [sh, /etc/rabbitmq/start.sh]
          env:
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RABBITMQ_NODENAME
              value: rabbit@$(MIDSHIPS_POD_NAME).{{ include "rabbitmq@0.8.0.nodeDomain" . }}
            - name: MIDSHIPS_POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: HOME
              value: /var/lib/rabbitmq
            - name: RABBITMQ_USE_LONGNAME
              value: "true"
            - name: RABBITMQ_MNESIA_BASE
              value: /var/lib/rabbitmq/mnesia
            - name: RABBITMQ_CONFIG_FILES
              value: /run/midships/conf.d
            {{- if lt (include "rabbitmq@0.8.0.watermarkMebibytes" . | int) 200 }}
            - name: MIDSHIPS_SMALL_NODE
              value: "true"
            {{- end }}
            {{- if .Values.tls.interNode }}
            - name: MIDSHIPS_INTER_NODE_TLS
              value: "true"
            {{- end }}
            {{- range $index, $_ := .Values.tuning.secretConfiguration }}
            - name: MIDSHIPS_SETTING_{{ $index }}
              valueFrom:
                secretKeyRef:
                  name: {{ .secretName | quote }}
                  key: {{ default "password" .secretKey | quote }}
            {{- end }}
            {{- with .Values.server.pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $.Values.server.pod.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            {{- range $name, $port := set (include "rabbitmq@0.8.0.clientPorts" . | fromYaml) "management" 15672 }}
            - name: {{ $name }}
              containerPort: {{ $port }}
            {{- end }}
            {{- if .Values.metrics.enabled }}
            - name: metrics
              containerPort: 15692
            {{- end }}
          readinessProbe:
            tcpSocket:
              port: {{ ternary "amqps" "amqp" .Values.tls.enforced }}
            {{- with $.Values.server.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 3 "timeoutSeconds" 3) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 3
            timeoutSeconds: 3
            {{- end }}
          lifecycle:
            preStop:
              exec:
                command: [sh, /etc/rabbitmq/drain.sh, "{{ div (include "rabbitmq@0.8.0.stopSeconds" .) 3 | max 1 }}"]
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rabbitmq@0.8.0.resources" .Values.server.resources | nindent 12 }}
          securityContext:
            {{- include "rabbitmq@0.8.0.containerSecurityContext" $security | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/rabbitmq
            - name: run
              mountPath: /run/midships
            - name: tmp
              mountPath: /tmp
            - name: logs
              mountPath: /var/log/rabbitmq
            - name: configuration
              mountPath: /etc/rabbitmq
              readOnly: true
            {{- if .Values.tls.secretName }}
            - name: certificates
              mountPath: /etc/rabbitmq-tls
              readOnly: true
            {{- end }}
            {{- if .Values.migration.tlsSecretName }}
            - name: midships-source-tls
              mountPath: /etc/midships-source-tls
              readOnly: true
            {{- end }}
            {{- with .Values.server.pod.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        - name: agent
          image: {{ include "rabbitmq@0.8.0.image" (dict "root" . "image" .Values.hook.image) | quote }}
          imagePullPolicy: {{ .Values.hook.image.pullPolicy }}
          args: [rabbitmq-agent]
          env:
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RABBITMQ_NODENAME
              value: rabbit@$(MIDSHIPS_POD_NAME).{{ include "rabbitmq@0.8.0.nodeDomain" . }}
          ports:
            - name: agent
              containerPort: 15680
          readinessProbe:
            httpGet:
              path: /ready
              port: agent
            periodSeconds: 3
            timeoutSeconds: 3
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rabbitmq@0.8.0.resources" .Values.agent.resources | nindent 12 }}
          securityContext:
            {{- include "rabbitmq@0.8.0.containerSecurityContext" $security | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/rabbitmq
            - name: run
              mountPath: /run/midships
            - name: agent
              mountPath: /etc/midships-agent
              readOnly: true
            - name: credentials
              mountPath: /etc/midships-credentials
              readOnly: true
        {{- range $.Values.server.pod.sidecars }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        {{- if eq .Values.persistence.storage.mode "EmptyDir" }}
        - name: data
          emptyDir:
            sizeLimit: {{ .Values.persistence.storage.size }}
        {{- end }}
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        - name: tmp
          emptyDir: {}
        - name: logs
          emptyDir: {}
        - name: configuration
          configMap:
            name: {{ include "rabbitmq@0.8.0.fullName" . }}-server
        - name: agent
          configMap:
            name: {{ include "rabbitmq@0.8.0.fullName" . }}-agent
        - name: credentials
          {{- include "rabbitmq@0.8.0.projectedSecrets" (dict "files" (include "rabbitmq@0.8.0.credentials" . | fromYaml) "optional" false) | nindent 10 }}
        {{- with .Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
        {{- end }}
        {{- with .Values.migration.tlsSecretName }}
        - name: midships-source-tls
          secret:
            secretName: {{ . | quote }}
            optional: true
        {{- end }}
        {{- with .Values.server.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}

{{/* Lets the pre-upgrade Job detect that an upgrade changes the pods. */}}
{{- define "rabbitmq@0.8.0.serverTemplateDigest" -}}
{{- include "rabbitmq@0.8.0.serverTemplate" . | sha256sum }}
{{- end }}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "name" (include "rabbitmq@0.8.0.fullName" $)
          "userAnnotations" (include "rabbitmq@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
{{- if and $.Values.serviceAccount.create (not (eq $.Values.serviceAccount.name "" (include "rabbitmq@0.8.0.fullName" $))) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "name" (quote $.Values.serviceAccount.name)
          "userAnnotations" (include "rabbitmq@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict
          "annotations" (list (print "midships/template: " (include "rabbitmq@0.8.0.serverTemplateDigest" .)))
          "component" "server" "name" (print $name "-server")
          "userAnnotations" (include "rabbitmq@0.8.0.protectedAnnotations" $ | fromJson)) $) | nindent 2 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ ternary 0 (int .Values.replicas) $.Values.stopped }}
  # After a full outage no node becomes ready without its peers, so all must start together.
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
      {{- include "rabbitmq@0.8.0.serverSelector" . | nindent 6 }}
  template:
{{- include "rabbitmq@0.8.0.serverTemplate" . }}
  {{- if eq $.Values.persistence.storage.mode "StorageClass" }}
  {{- include "rabbitmq@0.8.0.claimTemplates" (merge (dict "accessMode" $.Values.persistence.storage.accessMode
          "className" $.Values.persistence.storage.className "size" $.Values.persistence.storage.size) $) | nindent 2 }}
  {{- end }}
{{- if gt (int .Values.replicas) 1 }}
{{- include "rabbitmq@0.8.0.disruptionBudget" (merge (dict "component" "server" "name" (print $name "-server")
        "spare" (div (sub (min $.Values.replicas (default $.Values.replicas $.Values.queues.replicas)) 1) 2)) $) }}
{{- end }}
