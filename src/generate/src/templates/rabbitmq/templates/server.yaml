{{/* The StatefulSet of the nodes, with its ServiceAccount and PodDisruptionBudget. */}}
<% from "shared/guards" import protected %>
<% from "shared/macros" import affinity, claims, container_security, metadata, pod_start %>
<% from "shared/pods" import disruption_budget, env_from, init_containers, probe_timing, server_accounts, sidecars %>
<% macro node_name() %>
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RABBITMQ_NODENAME
              value: rabbit@$(MIDSHIPS_POD_NAME).{{ include "rabbitmq.nodeDomain" . }}
<%- endmacro %>
<% macro shared_mounts() %>
            - name: data
              mountPath: /var/lib/rabbitmq
            - name: run
              mountPath: /run/midships
<%- endmacro %>
{{- define "rabbitmq.serverTemplate" }}
    metadata:
      labels:
        {{- include "rabbitmq.podLabels" . | nindent 8 }}
        midships/component: server
        {{- if .Values.metrics.enabled }}
        midships/metrics: {{ include "rabbitmq.fullName" . }}
        {{- end }}
        {{- with .Values.server.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- $checksum := dict "midships/configuration" (include "rabbitmq.configuration" . | sha256sum) }}
        {{- $defaults := set (include "rabbitmq.scrapeAnnotations" . | fromYaml) "kubectl.kubernetes.io/default-container" "rabbitmq" }}
        {{- merge $checksum .Values.server.pod.annotations $defaults | toYaml | nindent 8 }}
    spec:
<< pod_start("server", "server", user, user) >>
<< affinity("server", ["midships/component: server"]) >>
      terminationGracePeriodSeconds: {{ include "rabbitmq.stopSeconds" . }}
<< init_containers("server") >>
      containers:
        - name: rabbitmq
          image: {{ include "rabbitmq.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
          command: [sh, /etc/rabbitmq/start.sh]
          env:
<< node_name() >>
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
            {{- if lt (include "rabbitmq.watermarkMebibytes" . | int) << smallNode.regularWatermark >> }}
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
                  key: {{ default "<< passwordKey >>" .secretKey | quote }}
            {{- end }}
            {{- with .Values.server.pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
<< env_from("server") >>
          ports:
            {{- range $name, $port := set (include "rabbitmq.clientPorts" . | fromYaml) "management" << managementPort >> }}
            - name: {{ $name }}
              containerPort: {{ $port }}
            {{- end }}
            {{- if .Values.metrics.enabled }}
            - name: metrics
              containerPort: << metricsPort >>
            {{- end }}
<# There is no liveness or startup probe: either would kill a node that is waiting for its peers. #>
          readinessProbe:
            tcpSocket:
              port: {{ ternary "amqps" "amqp" .Values.tls.enforced }}
<< probe_timing("server", "readinessProbe", 3, 3) >>
          lifecycle:
            preStop:
              exec:
                command: [sh, /etc/rabbitmq/drain.sh, "{{ div (include "rabbitmq.stopSeconds" .) 3 | max 1 }}"]
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rabbitmq.resources" .Values.server.resources | nindent 12 }}
<< container_security(10) >>
          volumeMounts:
<< shared_mounts() >>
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
<# The agent decides when the server may start, and keeps the pod unready until it has joined the cluster. #>
        - name: agent
          image: {{ include "rabbitmq.image" (dict "root" . "image" .Values.hook.image) | quote }}
          imagePullPolicy: {{ .Values.hook.image.pullPolicy }}
          args: [rabbitmq-agent]
          env:
<< node_name() >>
          ports:
            - name: agent
              containerPort: << agentPort >>
          readinessProbe:
            httpGet:
              path: /ready
              port: agent
            periodSeconds: 3
            timeoutSeconds: 3
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rabbitmq.resources" .Values.agent.resources | nindent 12 }}
<< container_security(10) >>
          volumeMounts:
<< shared_mounts() >>
            - name: agent
              mountPath: /etc/midships-agent
              readOnly: true
            - name: credentials
              mountPath: /etc/midships-credentials
              readOnly: true
<< sidecars("server") >>
      volumes:
        {{- if eq .Values.persistence.storage.mode "EmptyDir" }}
        - name: data
          emptyDir:
            sizeLimit: {{ .Values.persistence.storage.size }}
        {{- end }}
<# In memory, because the agent writes a password there. #>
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
            name: {{ include "rabbitmq.fullName" . }}-server
        - name: agent
          configMap:
            name: {{ include "rabbitmq.fullName" . }}-agent
        - name: credentials
          {{- include "rabbitmq.projectedSecrets" (dict "files" (include "rabbitmq.credentials" . | fromYaml) "optional" false) | nindent 10 }}
        {{- with .Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
<# The whole Secret is mounted because ca.crt is optional. #>
        {{- end }}
<# Optional, because uninstalling the source can delete it. #>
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
{{- define "rabbitmq.serverTemplateDigest" -}}
{{- include "rabbitmq.serverTemplate" . | sha256sum }}
{{- end }}
{{- $name := include "rabbitmq.fullName" . }}
<< server_accounts() >>
---
apiVersion: apps/v1
kind: StatefulSet
<< protected("{{ $name }}-server", "server", [], ['midships/template: {{ include "rabbitmq.serverTemplateDigest" . }}']) >>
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
      {{- include "rabbitmq.serverSelector" . | nindent 6 }}
  template:
{{- include "rabbitmq.serverTemplate" . }}
<< claims("persistence") >>
{{- if gt (int .Values.replicas) 1 }}
<< disruption_budget("{{ $name }}-server", "server", "div (sub (min $.Values.replicas (default $.Values.replicas $.Values.queues.replicas)) 1) 2") >>
{{- end }}
