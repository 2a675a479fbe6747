{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* Exports the expiry of the TLS Secret, for which no server has a metric. It is not a sidecar, so that adding it restarts no server. */}}
{{- define "rocketmq@0.8.0.watchesCertificate" -}}
{{- $disabled := regexFindAll "CertificateExpir" (join " " .Values.alerts.disabled) -1 }}
{{- if and .Values.alerts.enabled .Values.tls.secretName (lt (len $disabled) 2) }}true{{ end }}
{{- end }}
{{- if include "rocketmq@0.8.0.watchesCertificate" . }}
{{- $name := print (include "rocketmq@0.8.0.fullName" .) "-expiry" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
spec:
  replicas: {{ ternary 0 1 $.Values.stopped }}
  strategy:
    type: RollingUpdate
  selector:
    matchLabels:
      midships/metrics: {{ $name }}
  template:
    metadata:
      labels:
        {{- include "rocketmq@0.8.0.podLabels" . | nindent 8 }}
        midships/component: hook
        midships/metrics: {{ $name }}
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if or .Values.hook.annotations (not .Values.metrics.serviceMonitor.enabled) }}
      annotations:
        {{- if not .Values.metrics.serviceMonitor.enabled }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "5557"
        prometheus.io/path: /metrics
        {{- end }}
        {{- with .Values.hook.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
    spec:
      {{- include "rocketmq@0.8.0.hookPodStart" (merge (dict "account" (include "rocketmq@0.8.0.fullName" .) "restarts" true) $) | nindent 6 }}
      {{- $security := dict "root" $ "overrides" $.Values.hook "user" 65532 "group" 65532 }}
      {{- include "rocketmq@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "rocketmq@0.8.0.podSecurityContext" $security | nindent 8 }}
      containers:
        - name: exporter
          image: {{ include "rocketmq@0.8.0.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [certificate-metrics, --tls, /etc/midships-tls, --port, "5557"]
          ports:
            - name: metrics
              containerPort: 5557
          readinessProbe:
            tcpSocket:
              port: metrics
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rocketmq@0.8.0.resources" $.Values.hook.resources | nindent 12 }}
          securityContext:
            {{- include "rocketmq@0.8.0.containerSecurityContext" $security | nindent 12 }}
          volumeMounts:
            - name: certificates
              mountPath: /etc/midships-tls
              readOnly: true
      volumes:
        # Without the private key. Optional, because not every release has a CA.
        - name: certificates
          secret:
            secretName: {{ quote .Values.tls.secretName }}
            optional: true
            items:
              - key: ca.crt
                path: ca.crt
              - key: tls.crt
                path: tls.crt

{{- include "rocketmq@0.8.0.exporterPolicy" (merge (dict "name" $name) $) }}
---
{{- $name := printf "%s-expiry" (include "rocketmq@0.8.0.fullName" .) }}
{{ include "rocketmq@0.8.0.metricsService" (merge (dict "target" (print (include "rocketmq@0.8.0.fullName" $) "-expiry") "name" $name) $) }}
{{- end }}
