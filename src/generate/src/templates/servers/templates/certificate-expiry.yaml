{{/* Exports the expiry of the TLS Secret, for which no server has a metric. It is not a sidecar, so that adding it restarts no server. */}}
<% from "shared/macros" import container_security, exporter_policy, hook_pod_start, metadata, metrics, scraped, tls_keys %>
{{- define "<< chart >>.watchesCertificate" -}}
{{- $disabled := regexFindAll "CertificateExpir" (join " " .Values.alerts.disabled) -1 }}
{{- if and .Values.alerts.enabled .Values.tls.secretName (lt (len $disabled) 2) }}true{{ end }}
{{- end }}
{{- if include "<< chart >>.watchesCertificate" . }}
{{- $name := print (include "<< chart >>.fullName" .) "-expiry" }}
apiVersion: apps/v1
kind: Deployment
<< metadata("{{ $name }}", "hook") >>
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
        {{- include "<< chart >>.podLabels" . | nindent 8 }}
        midships/component: hook
        midships/metrics: {{ $name }}
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if or .Values.hook.annotations (not .Values.metrics.serviceMonitor.enabled) }}
      annotations:
        {{- if not .Values.metrics.serviceMonitor.enabled }}
        << scraped() | indent(8) >>
        {{- end }}
        {{- with .Values.hook.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
    spec:
<< hook_pod_start(6, '{{ include "' ~ chart ~ '.fullName" . }}', "false", restarts=true) >>
      containers:
        - name: exporter
          image: {{ include "<< chart >>.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [certificate-metrics, --tls, /etc/midships-tls, --port, "<< metricsPort >>"]
          ports:
            - name: metrics
              containerPort: << metricsPort >>
          readinessProbe:
            tcpSocket:
              port: metrics
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "<< chart >>.resources" $.Values.hook.resources | nindent 12 }}
<< container_security(10) >>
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
<< tls_keys(12, false) >>
<< exporter_policy() >>
---
<< metrics("-expiry") >>
{{- end }}
